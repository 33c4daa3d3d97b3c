package io.escapement.dispatcher.execution;

import io.escapement.ledger.LedgerException;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.Observation;
import io.escapement.ledger.dispatch.Observation.Seen;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Names the channel's timeout and its setting in the results of calls that have used it up. In an
 * outage all calls do, so the ledger is asked and the log is told only once a minute for a channel.
 * Thread-safe.
 */
final class CallTimeouts {

  private record Note(String text, Duration timeout, long readNanos) {}

  private static final Logger LOG = LoggerFactory.getLogger(CallTimeouts.class);
  private static final long KEEP_NANOS = TimeUnit.MINUTES.toNanos(1);

  /** A channel whose own client observes the timeout may report it as any of these. */
  private static final Set<Seen> UNANSWERED =
      Set.of(Seen.TIMEOUT, Seen.IO_ERROR, Seen.UNCLEAR, Seen.QUERY_FAILED);

  private final DispatchLedger ledger;
  private final LongSupplier nanoClock;
  private final Map<String, Note> notes = new ConcurrentHashMap<>();

  CallTimeouts(DispatchLedger ledger, LongSupplier nanoClock) {
    this.ledger = ledger;
    this.nanoClock = nanoClock;
  }

  /** Returns the observation, with the note as its first line if the call has timed out. */
  Observation explain(InFlightTask task, Observation seen, long tookNanos) {
    Duration timeout = task.claimed().timeout();
    if (tookNanos < timeout.toNanos() || !UNANSWERED.contains(seen.seen())) {
      return seen;
    }
    return HandlerResults.withNote(note(task, timeout), seen);
  }

  private @Nullable String note(InFlightTask task, Duration timeout) {
    String channel = task.claimed().channel();
    long now = nanoClock.getAsLong();
    Note known = notes.get(channel);
    if (known != null && known.timeout().equals(timeout) && now - known.readNanos() < KEEP_NANOS) {
      return known.text();
    }
    String text;
    try {
      text = ledger.attempts().timeoutNotes(List.of(task.key())).get(task.key());
    } catch (LedgerException e) {
      LOG.debug("the result is recorded without the timeout's setting", e);
      return null;
    }
    if (text != null && Objects.equals(notes.put(channel, new Note(text, timeout, now)), known)) {
      LOG.warn("channel {}: a call of task {} {}", channel, task.key().task(), text);
    }
    return text;
  }
}
