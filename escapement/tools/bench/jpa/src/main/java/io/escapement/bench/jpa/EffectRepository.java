package io.escapement.bench.jpa;

import org.springframework.data.jpa.repository.JpaRepository;

interface EffectRepository extends JpaRepository<Effect, Long> {}
