package io.escapement.bench;

import io.escapement.assembly.CommandFailure;
import java.util.Arrays;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Optional;

/** A way to run jobs that each insert a row into a table of the application. */
enum Side {
  SINGLE,
  SHARED,
  BATCH,
  DB_SCHEDULER,
  PG_BOSS,
  JPA,
  JPA_SINGLE,
  DB_SCHEDULER_JPA,
  NODE,
  PG_BOSS_SINGLE,
  PYTHON,
  ASYNCIO,
  PSYCOPG;

  static Side named(String name) {
    return Arrays.stream(values())
        .filter(side -> side.toString().equals(name))
        .findFirst()
        .orElseThrow(
            () ->
                CommandFailure.usageError(
                    "--sides: '" + name + "' is unknown; use " + Arrays.toString(values()), null));
  }

  /** The other software that this side is compared with; empty if it is other software. */
  Optional<Side> peer() {
    return switch (this) {
      case SINGLE, SHARED -> Optional.of(DB_SCHEDULER);
      case BATCH -> Optional.of(PG_BOSS);
      case JPA, JPA_SINGLE -> Optional.of(DB_SCHEDULER_JPA);
      case NODE -> Optional.of(PG_BOSS_SINGLE);
      case PYTHON, ASYNCIO -> Optional.of(PSYCOPG);
      case DB_SCHEDULER, PG_BOSS, DB_SCHEDULER_JPA, PG_BOSS_SINGLE, PSYCOPG -> Optional.empty();
    };
  }

  boolean isEscapement() {
    return peer().isPresent();
  }

  boolean usesJpa() {
    return this == JPA || this == JPA_SINGLE || this == DB_SCHEDULER_JPA;
  }

  boolean usesPython() {
    return this == PYTHON || this == ASYNCIO || this == PSYCOPG;
  }

  boolean isScript() {
    return usesPython() || EnumSet.of(PG_BOSS, NODE, PG_BOSS_SINGLE).contains(this);
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
