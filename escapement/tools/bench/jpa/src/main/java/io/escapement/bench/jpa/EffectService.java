package io.escapement.bench.jpa;

import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

@Service
class EffectService {

  private final EffectRepository effects;

  EffectService(EffectRepository effects) {
    this.effects = effects;
  }

  @Transactional
  public void add(AddEffect job) {
    effects.save(new Effect(job.job()));
  }
}
