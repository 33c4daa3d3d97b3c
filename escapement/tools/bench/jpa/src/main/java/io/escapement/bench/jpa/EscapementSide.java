package io.escapement.bench.jpa;

import io.escapement.spring.OnTask;
import org.springframework.context.annotation.Profile;
import org.springframework.stereotype.Component;

@Component
@Profile("jpa & !single")
class EscapementSide {

  private final EffectService service;

  EscapementSide(EffectService service) {
    this.service = service;
  }

  @OnTask(tasksPerTransaction = 100, acrossTenants = true)
  void add(AddEffect job) {
    service.add(job);
  }
}
