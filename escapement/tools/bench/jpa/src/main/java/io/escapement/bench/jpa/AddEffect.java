package io.escapement.bench.jpa;

import io.escapement.tasks.TaskKind;

/** The data of a job, for both sides. */
@TaskKind(value = "bench.transactional", queue = "default")
record AddEffect(long job, String text) {}
