package io.escapement.bench.jpa;

import io.escapement.spring.OnTask;
import org.springframework.context.annotation.Profile;
import org.springframework.stereotype.Component;

@Component
@Profile("single")
class SingleSide {

  private final EffectService service;

  SingleSide(EffectService service) {
    this.service = service;
  }

  @OnTask
  void add(AddEffect job) {
    service.add(job);
  }
}
