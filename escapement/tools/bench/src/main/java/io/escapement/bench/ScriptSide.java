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

/** A side's process in Node.js or Python. It runs a resource of this package. */
record ScriptSide(String name, Process process) implements Worker {

  private static final String NODE = "node_modules/.bin/node";
  private static final String PYTHON = "python/bin/python3";

  static void requirePgBossIn(Path directory) {
    if (!Files.isExecutable(directory.resolve(NODE))) {
      throw CommandFailure.usageError(
          "--peers: there is no pg-boss in %s; install it: npm install --prefix %s pg-boss@12 node@24"
              .formatted(directory, directory),
          null);
    }
  }

  static boolean isInstalled(Side side, Path directory) {
    return Files.exists(
        directory.resolve(
            switch (side) {
              case NODE -> "node_modules/escapement";
              case PYTHON, PSYCOPG -> PYTHON;
              default -> NODE;
            }));
  }

  /** Creates the tables and the due jobs of a side that is not Escapement. */
  static void load(
      BenchRun run, Side side, Path directory, LedgerConfig login, int jobs, int valueBytes) {
    try (ScriptSide loader = start(side, directory, login, "load", jobs, valueBytes)) {
      run.await("the jobs of " + side, BenchRun.LIMIT, List.of(), () -> !loader.process.isAlive());
      if (loader.process.exitValue() != 0) {
        throw new CommandFailure(side + " could not create its jobs; see its output above");
      }
    }
  }

  static ScriptSide work(
      Side side, Path directory, LedgerConfig login, int batch, int concurrency) {
    return start(side, directory, login, side.toString(), batch, concurrency);
  }

  private static ScriptSide start(
      Side side, Path directory, LedgerConfig login, String task, int first, int second) {
    boolean python = side == Side.PYTHON || side == Side.PSYCOPG;
    List<String> command = new ArrayList<>();
    command.add(directory.toAbsolutePath().resolve(python ? PYTHON : NODE).toString());
    if (!python) {
      command.add("--input-type=module");
    }
    command.addAll(
        List.of("-", login.url().substring("jdbc:".length()), task, "" + first, "" + second));
    ProcessBuilder builder = new ProcessBuilder(command).directory(directory.toFile());
    builder.environment().put("PGUSER", login.user());
    builder.environment().put("PGPASSWORD", login.password());
    builder.redirectErrorStream(true).redirectOutput(ProcessBuilder.Redirect.INHERIT);
    try (InputStream script =
        ScriptSide.class.getResourceAsStream(python ? "sides.py" : "sides.mjs")) {
      Process process = builder.start();
      try (OutputStream input = process.getOutputStream()) {
        script.transferTo(input);
      }
      return new ScriptSide(side.toString(), process);
    } catch (IOException e) {
      throw new CommandFailure(
          "--peers: " + side + " can't be started in " + directory + ": " + e, e);
    }
  }

  @Override
  public ProcessHandle handle() {
    return process.toHandle();
  }

  @Override
  public void requireAlive() {
    if (!process.isAlive()) {
      throw new CommandFailure(name + " ended before its work; see its output above");
    }
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
