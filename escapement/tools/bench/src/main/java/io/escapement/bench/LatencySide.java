package io.escapement.bench;

import io.escapement.assembly.CommandFailure;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** A program that schedules jobs and runs their handlers. */
enum LatencySide {
  GRAPHILE_WORKER,
  NODE,
  PYTHON,
  SPRING,
  SPRING_SEPARATE;

  static LatencySide named(String name) {
    return Arrays.stream(values())
        .filter(side -> side.toString().equals(name))
        .findFirst()
        .orElseThrow(
            () ->
                CommandFailure.usageError(
                    "--sides: '" + name + "' is unknown; use " + Arrays.toString(values()), null));
  }

  boolean isSpring() {
    return this == SPRING || this == SPRING_SEPARATE;
  }

  boolean needsServer() {
    return this != GRAPHILE_WORKER && this != SPRING;
  }

  boolean isInstalled(@Nullable Path peers, @Nullable Path jpa) {
    return switch (this) {
      case GRAPHILE_WORKER ->
          peers != null && Files.exists(peers.resolve("node_modules/graphile-worker"));
      case NODE -> peers != null && ScriptSide.isInstalled(Side.NODE, peers);
      case PYTHON -> peers != null && ScriptSide.isInstalled(Side.PYTHON, peers);
      case SPRING, SPRING_SEPARATE -> jpa != null && Files.isRegularFile(jpa);
    };
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
