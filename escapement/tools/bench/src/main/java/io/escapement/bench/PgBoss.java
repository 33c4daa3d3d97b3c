package io.escapement.bench;

import io.escapement.assembly.CommandFailure;
import io.escapement.ledger.LedgerConfig;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A Node.js process that runs {@code pg-boss.mjs}. */
record PgBoss(Process process) implements Worker {

  private static final String NODE = "node_modules/.bin/node";

  static void requireIn(Path directory) {
    if (!Files.isExecutable(directory.resolve(NODE))) {
      throw CommandFailure.usageError(
          "--peers: there is no pg-boss in %s; install it: npm install --prefix %s pg-boss@12 node@24"
              .formatted(directory, directory),
          null);
    }
  }

  /** Creates the tables and the due jobs. */
  static void load(BenchRun run, Path directory, LedgerConfig login, int jobs, int valueBytes) {
    try (PgBoss loader = start(directory, login, "load", "" + jobs, "" + valueBytes)) {
      run.await("the jobs of pg-boss", BenchRun.LIMIT, List.of(), () -> !loader.process.isAlive());
      if (loader.process.exitValue() != 0) {
        throw new CommandFailure("pg-boss could not create its jobs; see its output above");
      }
    }
  }

  static PgBoss work(Path directory, LedgerConfig login, int batch) {
    return start(directory, login, "work", "" + batch);
  }

  private static PgBoss start(Path directory, LedgerConfig login, String... arguments) {
    List<String> command = new ArrayList<>();
    command.add(directory.toAbsolutePath().resolve(NODE).toString());
    command.addAll(List.of("--input-type=module", "-", login.url().substring("jdbc:".length())));
    command.addAll(List.of(arguments));
    ProcessBuilder node = new ProcessBuilder(command).directory(directory.toFile());
    node.environment().put("PGUSER", login.user());
    node.environment().put("PGPASSWORD", login.password());
    node.redirectErrorStream(true).redirectOutput(ProcessBuilder.Redirect.INHERIT);
    try (InputStream script = PgBoss.class.getResourceAsStream("pg-boss.mjs")) {
      Process process = node.start();
      try (OutputStream input = process.getOutputStream()) {
        script.transferTo(input);
      }
      return new PgBoss(process);
    } catch (IOException e) {
      throw new CommandFailure("--peers: node can't be started in " + directory + ": " + e, e);
    }
  }

  @Override
  public String name() {
    return Side.PG_BOSS.toString();
  }

  @Override
  public ProcessHandle handle() {
    return process.toHandle();
  }

  @Override
  public void requireAlive() {
    if (!process.isAlive()) {
      throw new CommandFailure("pg-boss ended before its work; see its output above");
    }
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
