package io.escapement.bench;

import io.escapement.embedded.JavaProcess;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * A JVM that runs a {@link RepeatedCommand} in several turns, and so keeps its compiled code.
 * Between the turns it has no connections and does nothing. Not thread-safe.
 */
final class WarmProcess implements AutoCloseable {

  private final BenchRun run;
  private final BenchProcess child;
  private final boolean stoppedByLine;

  WarmProcess(String name, JavaProcess.Builder program, BenchRun run) {
    this(name, program, Map.of(), run);
  }

  WarmProcess(
      String name, JavaProcess.Builder program, Map<String, String> variables, BenchRun run) {
    this(BenchProcess.launch(name, program, variables), false, run);
  }

  private WarmProcess(JavaProcess process, boolean stoppedByLine, BenchRun run) {
    this.run = run;
    this.child = new BenchProcess(process);
    this.stoppedByLine = stoppedByLine;
  }

  /** For a program that SIGTERM would end as a whole. An empty line ends its turn. */
  static WarmProcess stoppedByLine(String name, JavaProcess.Builder program, BenchRun run) {
    return new WarmProcess(BenchProcess.launch(name, program, Map.of()), true, run);
  }

  /** Waits until the command runs. Closing the result stops the command, not the process. */
  Worker start(Map<String, String> settings) {
    Path file = BenchProcess.write(settings, run.scratch());
    child.process().send(RepeatedCommand.RUN + file);
    run.await(
        child.name() + " to run",
        BenchProcess.START_LIMIT,
        List.of(child),
        () -> child.process().hasLine(BenchProcess::saysItRuns));
    child.process().awaitLine(BenchProcess::saysItRuns);
    return new Turn();
  }

  /** Bytes after a full collection. */
  long liveHeap() {
    return ask(RepeatedCommand.HEAP);
  }

  /** How long the JIT compilers have worked so far. */
  long compiledMillis() {
    return ask(RepeatedCommand.COMPILED);
  }

  private long ask(String question) {
    send(question);
    return Long.parseLong(awaitLine(question).substring(question.length()));
  }

  void send(String line) {
    child.requireAlive();
    child.process().send(line);
  }

  String awaitLine(String prefix) {
    return child.process().awaitLine(line -> line.startsWith(prefix));
  }

  @Override
  public void close() {
    child.process().close();
  }

  private final class Turn implements Worker {
    @Override
    public String name() {
      return child.name();
    }

    @Override
    public ProcessHandle handle() {
      return child.handle();
    }

    @Override
    public void requireAlive() {
      child.requireAlive();
    }

    @Override
    public void close() {
      if (!child.process().isAlive()) {
        return;
      } else if (stoppedByLine) {
        child.process().send("");
      } else if (!child.handle().destroy()) {
        return;
      }
      child.process().awaitLine(RepeatedCommand.ENDED::equals);
    }
  }
}
