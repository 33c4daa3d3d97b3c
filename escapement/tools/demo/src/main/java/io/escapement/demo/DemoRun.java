package io.escapement.demo;

import io.escapement.assembly.Assembly;
import io.escapement.assembly.CommandFailure;
import io.escapement.client.ClientConfig.WhenFull;
import io.escapement.client.EscapementClient;
import io.escapement.client.Request;
import io.escapement.demo.handlers.BookingHandler;
import io.escapement.ledger.operations.OperatorLedger;
import io.escapement.ledger.operations.ReadLedger;
import io.escapement.submit.Answers;
import io.escapement.submit.Line;
import io.escapement.submit.RequestFile;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Sends the demo's events and waits until all accepted tasks are done. */
final class DemoRun {

  private static final Duration TIMEOUT = Duration.ofMinutes(2);
  private static final Duration SEND_TIME = Duration.ofSeconds(4);
  private static final Duration CHECK_INTERVAL = Duration.ofMillis(100);

  /** The provider loses its answers during every fourth block of this many events. */
  private static final int BLOCK = 100;

  private final LocalEscapement local;
  private final DemoProvider provider;
  private final List<Line> lines = new ArrayList<>();
  private final BooleanSupplier stopped;
  private final ProgressLine output;
  private int sent;

  /** Reads the file; {@link #run} sends its events. */
  DemoRun(
      LocalEscapement local,
      DemoProvider provider,
      Path file,
      BooleanSupplier stopped,
      ProgressLine output) {
    this.local = local;
    this.provider = provider;
    this.stopped = stopped;
    this.output = output;
    try (RequestFile requests = RequestFile.checked(file)) {
      requests.forEach(lines::add);
    }
    if (lines.isEmpty()) {
      throw new CommandFailure(file + " contains no events");
    }
  }

  /**
   * Throws a {@link CommandFailure} if a part ends, the user stops the demo, or it takes too long.
   */
  DemoResult run() throws InterruptedException {
    Assembly assembly = local.assembly();
    try (OperatorLedger operator = new OperatorLedger(assembly.config().ledger())) {
      DemoSetup.setBudgets(operator);
    }
    Answers answers = new Answers();
    try (EscapementClient client =
            EscapementClient.create(assembly.clientConfig().withWhenFull(WhenFull.FAIL));
        ReadLedger reader = new ReadLedger(assembly.config().ledger())) {
      send(client, lines.get(0), answers);
      // The first receipt shows that the parts are working.
      answers.await(1);
      long startNanos = System.nanoTime();
      Supplier<DemoProgress> progress =
          () ->
              new DemoProgress(
                  Duration.ofNanos(System.nanoTime() - startNanos),
                  sent,
                  answers.decisions(),
                  reader.counts());
      sendOthers(client, answers, progress);
      awaitEnd(progress);
      return new DemoResult(
          ReceiptTally.read(assembly.config().kafkaClient(), assembly.config().topics()),
          answers.decisionsByKind(),
          reader.counts(),
          local.stack().number("select count(*) from escapement.effect"),
          local.stack().number("select count(*) from " + BookingHandler.TABLE),
          provider.counts(),
          reader.lateness(),
          DemoReminders.exchange(assembly.config()),
          reader.audit());
    }
  }

  private void send(EscapementClient client, Line line, Answers answers) {
    sent++;
    var _ =
        client
            .submit(Request.ofEvent(line.value()))
            .thenAccept(receipt -> answers.add(line.type(), line.location(), receipt));
  }

  /** Spreads the events over some seconds, so that the user can watch. */
  private void sendOthers(
      EscapementClient client, Answers answers, Supplier<DemoProgress> progress) {
    long startNanos = System.nanoTime();
    long intervalNanos = SEND_TIME.toNanos() / lines.size();
    for (int i = 1; i < lines.size(); i++) {
      LockSupport.parkNanos(startNanos + i * intervalNanos - System.nanoTime());
      requireNotStopped();
      if (i % BLOCK == 0) {
        provider.loseAnswers(i % (4 * BLOCK) == 0);
      }
      send(client, lines.get(i), answers);
      if (output.isDue()) {
        output.show(progress.get().line());
      }
    }
    provider.loseAnswers(false);
  }

  private void awaitEnd(Supplier<DemoProgress> progress) {
    long deadlineNanos = System.nanoTime() + TIMEOUT.toNanos();
    DemoProgress now = progress.get();
    while (!now.isOver()) {
      local.parts().requireRunning();
      requireNotStopped();
      if (System.nanoTime() > deadlineNanos) {
        throw new CommandFailure(
            "the demo did not end within " + TIMEOUT.toSeconds() + " s: " + now.line());
      }
      if (output.isDue()) {
        output.show(now.line());
      }
      LockSupport.parkNanos(CHECK_INTERVAL.toNanos());
      now = progress.get();
    }
    output.show(now.line());
    output.end();
  }

  private void requireNotStopped() {
    if (stopped.getAsBoolean()) {
      throw new CommandFailure("the demo was stopped before its end");
    }
  }
}
