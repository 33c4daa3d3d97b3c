package io.escapement.bench;

import io.escapement.assembly.CommandFailure;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options of {@code bench dispatch} that select sides, and say where they are installed. */
final class SideOptions {

  @Option(
      names = "--peers",
      arity = "0..1",
      fallbackValue = "",
      paramLabel = "DIRECTORY",
      description =
          "Also measure a loop on minimal tables and db-scheduler (throughput). With a directory"
              + " also pg-boss (throughput, application), after: npm install --prefix DIRECTORY pg-boss@12")
  private @Nullable Path peers;

  @Option(
      names = "--jpa",
      paramLabel = "JAR",
      description =
          "Also measure a Spring Boot application with JPA (application). In the repository, build"
              + " escapement/tools/bench/jpa/target/bench-jpa.jar with: ./mvnw -Pfull -DskipTests package")
  private @Nullable Path jpa;

  @Option(
      names = "--sides",
      paramLabel = "SIDE",
      split = ",",
      description =
          "What is measured (application): single (a transaction for each task), shared (shared"
              + " transactions), batch (a batch handler), db-scheduler; with --peers pg-boss and pg-boss-single, and node, python, asyncio and psycopg if they are installed there as docs/benchmarks.md says; with"
              + " --jpa also jpa (@OnTask, shared transactions), jpa-single and db-scheduler-jpa. Default: all"
              + " that are available")
  private List<String> sideNames = List.of();

  /** Refuses sides that can't run. */
  void check(boolean applicationCase) {
    Path pgBoss = peerDirectory();
    if (pgBoss != null) {
      ScriptSide.requirePgBossIn(pgBoss);
    }
    if (jpa != null && !Files.isRegularFile(jpa)) {
      throw CommandFailure.usageError(
          "--jpa: " + jpa + " is not a file; build it: ./mvnw -Pfull -DskipTests package", null);
    }
    if (!applicationCase && (jpa != null || !sideNames.isEmpty())) {
      throw CommandFailure.usageError("--sides and --jpa need --case application", null);
    }
    for (Side side : sides()) {
      if (!isAvailable(side)) {
        String option =
            side.usesJpa() ? "--jpa JAR" : "--peers DIRECTORY, prepared as docs/benchmarks.md says";
        throw CommandFailure.usageError("--sides: " + side + " needs " + option, null);
      }
    }
  }

  boolean measuresPeers() {
    return peers != null;
  }

  @Nullable Path jpaJar() {
    return jpa;
  }

  @Nullable Path peerDirectory() {
    return peers == null || peers.toString().isEmpty() ? null : peers;
  }

  boolean isAvailable(Side side) {
    Path scripts = peerDirectory();
    return side.isScript()
        ? scripts != null && ScriptSide.isInstalled(side, scripts)
        : !side.usesJpa() || jpa != null;
  }

  List<Side> sides() {
    return sideNames.isEmpty()
        ? Arrays.stream(Side.values()).filter(this::isAvailable).toList()
        : sideNames.stream().map(Side::named).distinct().toList();
  }
}
