package io.escapement.demo;

import io.escapement.embedded.stub.StubCounts;
import io.escapement.embedded.stub.StubProcess;
import io.escapement.ledger.Ledger;
import io.escapement.ledger.operations.OperatorLedger;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * An external provider for the demo (the stub in its own process) and the channel that calls it.
 * {@code up} uses only the static methods: to start sooner, it runs the stub in its own JVM.
 */
record DemoProvider(StubProcess stub) implements AutoCloseable {

  static final String KIND = "demo.webhook.send";

  private static final String CHANNEL = "demo-provider";
  private static final List<String> ACCEPT = List.of("accept");
  private static final List<String> LOSE_FIRST = List.of("accept-drop", "accept");

  /** Creates the channel and its kind in the ledger. */
  static void define(OperatorLedger operator, String reason) {
    operator.run(
        "select escapement.define_channel(?, 'IDEMPOTENT', '5 s', p_reason => ?)", CHANNEL, reason);
    operator.run(
        "select escapement.define_kind(?, ?, p_channels => array[?], p_backoff_base => '200 ms',"
            + " p_backoff_cap => '2 s', p_reason => ?)",
        KIND,
        DemoSetup.QUEUE,
        CHANNEL,
        reason);
  }

  /**
   * Writes the channel's file for the dispatcher.
   *
   * @return false if the ledger was created by a version without this channel
   */
  static boolean configure(Ledger reader, String url, Path directory) {
    if (reader.channels().stream().noneMatch(channel -> channel.name().equals(CHANNEL))) {
      return false;
    }
    try {
      Files.createDirectories(directory);
      Files.writeString(
          directory.resolve(CHANNEL + ".properties"),
          """
          # Written at each start, because the provider's port changes.
          url = %s/messages
          replay = 200
          refused = 503
          rejected = 400
          message-id-header = X-Message-Id
          """
              .formatted(url));
      return true;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Whether the first calls of new tasks are accepted without an answer. */
  void loseAnswers(boolean lose) {
    stub.defaultScript(lose ? LOSE_FIRST : ACCEPT, List.of());
  }

  /** Sums over all tasks. */
  Counts counts() {
    int calls = 0;
    int delivered = 0;
    for (StubCounts task : stub.all().values()) {
      calls += task.calls();
      delivered += task.delivered();
    }
    return new Counts(calls, delivered);
  }

  /** Calls that reached the provider, and messages that it accepted. */
  record Counts(int calls, int delivered) {}

  @Override
  public void close() {
    stub.close();
  }
}
