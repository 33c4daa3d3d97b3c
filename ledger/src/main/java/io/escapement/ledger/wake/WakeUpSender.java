package io.escapement.ledger.wake;

import io.escapement.ledger.Sql;
import io.escapement.ledger.Texts;
import io.escapement.ledger.loop.Loop;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Passes on the wake-ups of an application's transactions after their commits: to this process
 * directly, and to others from its loop. That sends at once if it is idle, and gathers otherwise.
 */
public final class WakeUpSender implements Loop.Body {
  /** Lends a connection with autocommit. */
  @FunctionalInterface
  public interface ConnectionSource {
    Connection open() throws SQLException;
  }

  /** Sends the lines in its argument. It waits only briefly for another notifying commit. */
  public static final String SEND =
      "select set_config('lock_timeout', '100ms', true) from escapement.internal_send_wake_ups(?)";

  private record Committed(String lines, boolean admittedHere) {}

  private static final Logger LOG = LoggerFactory.getLogger(WakeUpSender.class);

  /** Between two calls. It is also the head start of a dispatcher in this process. */
  private static final Duration GATHER = Duration.ofMillis(5);

  private static final int MAX_WAITING = 100;
  private static final Duration IDLE = Duration.ofHours(1);

  private final WakeUps local;
  private final ConnectionSource connections;
  private final BlockingQueue<Committed> waiting = new LinkedBlockingQueue<>(MAX_WAITING);

  public WakeUpSender(WakeUps local, ConnectionSource connections) {
    this.local = local;
    this.connections = connections;
  }

  /** Never blocks or fails; any thread. The caller then lets the loop run. */
  public void committed(String lines) {
    waiting.offer(new Committed(lines, local.deliver(lines)));
  }

  @Override
  public Duration runOnce() throws InterruptedException {
    Committed first = waiting.peek();
    if (first == null) {
      return IDLE;
    } else if (first.admittedHere()) {
      Thread.sleep(GATHER);
    }
    List<Committed> all = new ArrayList<>();
    waiting.drainTo(all);
    String lines = String.join("", all.stream().map(Committed::lines).toList());
    try (Connection connection = connections.open()) {
      Sql.execute(connection, SEND, lines);
    } catch (SQLException | RuntimeException e) {
      LOG.debug("wake-ups were not sent: {}", Texts.oneLine(e));
    }
    // Not as the loop's pause, which the next commit would end.
    Thread.sleep(GATHER);
    return IDLE;
  }
}
