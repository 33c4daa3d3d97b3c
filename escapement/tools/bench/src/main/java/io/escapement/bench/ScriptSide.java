package io.escapement.bench;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.escapement.assembly.CommandFailure;
import io.escapement.ledger.LedgerConfig;
import java.io.IOException;
import java.io.InputStream;
import java.lang.ProcessBuilder.Redirect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A side's process in Node.js or Python. It runs a resource of this package. */
record ScriptSide(String name, Process process) implements Worker {

  private static final String PYTHON = "python/bin/python3";

  static void requirePgBossIn(Path directory) {
    if (!isInstalled(Side.PG_BOSS, directory)) {
      throw CommandFailure.usageError(
          "--peers: there is no pg-boss in %s; install it: npm install --prefix %s pg-boss@12"
              .formatted(directory, directory),
          null);
    }
  }

  static boolean isInstalled(Side side, Path directory) {
    return Files.exists(
        directory.resolve(
            switch (side) {
              case NODE -> "node_modules/escapement";
              case PYTHON, ASYNCIO, PSYCOPG -> PYTHON;
              default -> "node_modules/pg-boss";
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

  /** Starts a side of {@link LatencyBench}, whose output is read with {@link #awaitLine}. */
  static ScriptSide timed(LatencySide side, Path directory, LedgerConfig login) {
    String script = side == LatencySide.PYTHON ? "latency.py" : "latency.mjs";
    return start(side.toString(), script, directory, login, Redirect.PIPE, List.of("" + side));
  }

  private static ScriptSide start(
      Side side, Path directory, LedgerConfig login, String task, int first, int second) {
    String script = side.usesPython() ? "sides.py" : "sides.mjs";
    List<String> arguments = List.of(task, "" + first, "" + second);
    return start(side.toString(), script, directory, login, Redirect.INHERIT, arguments);
  }

  private static ScriptSide start(
      String name,
      String script,
      Path directory,
      LedgerConfig login,
      Redirect output,
      List<String> arguments) {
    try (InputStream text = ScriptSide.class.getResourceAsStream(script)) {
      List<String> command =
          new ArrayList<>(
              script.endsWith(".py")
                  ? List.of(directory.toAbsolutePath().resolve(PYTHON).toString(), "-c")
                  : List.of(node(directory), "--input-type=module", "-e"));
      command.add(new String(text.readAllBytes(), UTF_8));
      command.add(login.url().substring("jdbc:".length()));
      command.addAll(arguments);
      ProcessBuilder builder = new ProcessBuilder(command).directory(directory.toFile());
      builder.environment().put("PGUSER", login.user());
      builder.environment().put("PGPASSWORD", login.password());
      return new ScriptSide(
          name, builder.redirectError(Redirect.INHERIT).redirectOutput(output).start());
    } catch (IOException e) {
      throw new CommandFailure(
          "--peers: " + name + " can't be started in " + directory + ": " + e, e);
    }
  }

  /** That of the PATH, unless the directory has its own. */
  private static String node(Path directory) {
    Path own = directory.toAbsolutePath().resolve("node_modules/.bin/node");
    return Files.isExecutable(own) ? own.toString() : "node";
  }

  void send(String line) {
    try {
      process.outputWriter(UTF_8).append(line).append('\n').flush();
    } catch (IOException e) {
      throw endedEarly();
    }
  }

  /** Returns the next line with a prefix. */
  String awaitLine(String prefix) {
    return process
        .inputReader(UTF_8)
        .lines()
        .filter(line -> line.startsWith(prefix))
        .findFirst()
        .orElseThrow(this::endedEarly);
  }

  private CommandFailure endedEarly() {
    return new CommandFailure(name + " ended before its work; see its output above");
  }

  @Override
  public ProcessHandle handle() {
    return process.toHandle();
  }

  @Override
  public void requireAlive() {
    if (!process.isAlive()) {
      throw endedEarly();
    }
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
  }
}
