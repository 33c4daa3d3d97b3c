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

  WarmProcess(String name, JavaProcess.Builder program, BenchRun run) {
    this.run = run;
    this.child = new BenchProcess(BenchProcess.launch(name, program, Map.of()));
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
    child.requireAlive();
    child.process().send(question);
    String answer = child.process().awaitLine(line -> line.startsWith(question));
    return Long.parseLong(answer.substring(question.length()));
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
      if (child.process().isAlive() && child.handle().destroy()) {
        child.process().awaitLine(RepeatedCommand.ENDED::equals);
      }
    }
  }
}
