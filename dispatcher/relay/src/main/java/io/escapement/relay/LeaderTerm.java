package io.escapement.relay;

import io.escapement.ledger.LedgerException;
import io.escapement.ledger.loop.Loop;
import io.escapement.ledger.loop.Loops;
import io.escapement.ledger.outbox.OutboxEntry;
import io.escapement.ledger.outbox.OutboxSnapshot;
import io.escapement.ledger.outbox.RelayLedger;
import io.escapement.ledger.outbox.ServerIdentity;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A relay's term as the leader. Events are sent exactly once because of the order of these steps:
 *
 * <ol>
 *   <li>Fence all other relays in Kafka, and only then read the position.
 *   <li>Compare the slot with the position. If events are missing from the slot, or if Kafka has
 *       lost a transaction marker, create the slot again and send the rows that are still in the
 *       table, together with the new position.
 *   <li>Stream from the position. Each batch is committed in one Kafka transaction with its
 *       position, and then acknowledged to PostgreSQL.
 * </ol>
 *
 * <p>Any exception ends the term; the next term continues exactly where this one ended.
 */
final class LeaderTerm {

  private static final Logger LOG = LoggerFactory.getLogger(LeaderTerm.class);

  /** The number of slot checks between two queries for open Kafka transactions. */
  private static final int TRANSACTION_WATCH_INTERVALS = 6;

  private final RelayConfig config;
  private final LongSupplier nanoClock;
  private final boolean reportsBudgets;
  private final RelayLedger session;
  private final RelaySink.Factory sinks;
  private final RelayCounters counters;
  private final CompletableFuture<Void> end = new CompletableFuture<>();
  private volatile @Nullable SlotMonitor monitor;
  private volatile @Nullable RelaySink streaming;

  LeaderTerm(
      RelayConfig config,
      RelayLedger session,
      RelaySink.Factory sinks,
      RelayCounters counters,
      LongSupplier nanoClock,
      boolean reportsBudgets) {
    this.nanoClock = nanoClock;
    this.reportsBudgets = reportsBudgets;
    this.config = config;
    this.session = session;
    this.sinks = sinks;
    this.counters = counters;
  }

  /** Leads until a failure or {@link #stop}. */
  void run() {
    // Two threads, because the session must stay alive while Kafka does not answer.
    // Their failures end the term, and are reported as the term's.
    Loops loops = new Loops(nanoClock);
    Duration interval = config.tuning().watchInterval();
    Loop slot = loops.repeat("escapement-relay-slot", interval, this::monitor);
    Loop transactions =
        loops.repeat(
            "escapement-relay-transactions",
            interval.multipliedBy(TRANSACTION_WATCH_INTERVALS),
            this::watchTransactions);
    try {
      lead(session.ledgerId(), session.identity());
    } finally {
      slot.stopNow();
      transactions.stopNow();
    }
  }

  private void lead(UUID ledgerId, ServerIdentity server) {
    RelaySink sink = sinks.open(ledgerId, config.tuning().transactionTimeout());
    try {
      if (sink.needsRecovery()) {
        sink.recover();
        stream(sink, createSlot(sink, server, true));
        return;
      }
      if (sink.position().isEmpty()) {
        sink.close();
        LOG.info(
            "Kafka has no position of the slot '{}'; creating the slot, which waits for running"
                + " transactions",
            config.slot());
        // If there is a slot but no position, Kafka has lost the position and may have the events.
        boolean repeated = session.slot().isPresent();
        // Otherwise the whole table goes into one long transaction, so that no event is sent twice
        // after a crash.
        try (RelaySink first = sinks.open(ledgerId, config.tuning().firstTimeout())) {
          createSlot(first, server, repeated);
        }
        sink = sinks.open(ledgerId, config.tuning().transactionTimeout());
      }
      stream(sink, start(sink, server));
    } finally {
      sink.close();
    }
  }

  /** Makes {@link #run} return soon. Can be called from any thread. */
  void stop() {
    if (end.complete(null) && monitor == null) {
      // It may still be waiting for PostgreSQL to create the slot.
      session.close();
    }
  }

  private void monitor() {
    try {
      SlotMonitor current = monitor;
      if (current == null) {
        // Keeps the session alive.
        session.slot();
      } else {
        current.runOnce();
      }
    } catch (RuntimeException | Error e) {
      if (end.completeExceptionally(e)) {
        LOG.debug("the slot monitor ends the term", e);
        // Unblocks statements that still wait for PostgreSQL.
        session.close();
      }
    }
  }

  private void watchTransactions() {
    RelaySink sink = streaming;
    try {
      if (sink != null) {
        counters.setBlocked(sink.watchTransactions(nanoClock.getAsLong()).orElse(null));
      }
    } catch (RuntimeException | Error e) {
      end.completeExceptionally(e);
    }
  }

  /** Returns the position to stream from; creates the slot again if it is lost. */
  private RelayPosition start(RelaySink sink, ServerIdentity server) {
    RelayPosition stored =
        sink.position()
            .orElseThrow(
                () -> new RelayFailedException("the relay's position is missing in Kafka"));
    String publication = session.checkSource();
    RelayPosition position = followPromotion(stored, server);
    boolean known = position.row() == null || session.hasRow(position.row());
    boolean changed = stored.publication() != null && !publication.equals(stored.publication());
    Optional<String> lost =
        SlotMonitor.whyLost(session.slot(), position, server, known)
            .or(() -> Optional.of(SlotMonitor.PUBLICATION_CHANGED).filter(why -> changed));
    if (lost.isEmpty()) {
      session.evict();
      session.enableFailover();
      counters.setPosition(position);
      return position.withPublication(publication);
    }
    LOG.warn(
        "the replication slot '{}' is lost ({}); creating it again and sending the rows that are"
            + " still in the outbox, marked as repeated",
        config.slot(),
        lost.get());
    return createSlot(sink, server, true);
  }

  /** Moves the position to the server's timeline, if that has every row that was relayed. */
  private RelayPosition followPromotion(RelayPosition position, ServerIdentity server) {
    ServerIdentity earlier = position.server();
    if (!earlier.systemId().equals(server.systemId()) || earlier.timeline() >= server.timeline()) {
      return position;
    }
    return session
        .endOfTimeline(earlier.timeline(), server)
        .flatMap(fork -> position.afterPromotion(server, fork))
        .orElse(position);
  }

  private RelayPosition createSlot(RelaySink sink, ServerIdentity server, boolean repeated) {
    String publication = session.checkSource();
    session.evict();
    counters.progressed();
    counters.setObstacle(
        "PostgreSQL creates the slot '%s' only after all running transactions; end the oldest ones in pg_stat_activity"
            .formatted(config.slot()));
    try (OutboxSnapshot snapshot = session.createSlot()) {
      counters.progressed();
      long rows = 0;
      long events = 0;
      int uncommitted = 0;
      List<OutboxEntry> page = snapshot.next();
      while (!page.isEmpty()) {
        for (OutboxEntry row : page) {
          sink.hint(row, repeated);
          uncommitted += sink.append(row, repeated);
        }
        if (repeated && uncommitted >= config.tuning().transactionEvents()) {
          sink.commit();
          events += uncommitted;
          uncommitted = 0;
        }
        if (end.isDone()) {
          throw new RelayFailedException("the term ended while the outbox was being sent");
        }
        counters.progressed();
        rows += page.size();
        page = snapshot.next();
      }
      if (repeated) {
        // Hints may have been lost, so dispatchers have to reload their tasks.
        session.queues().forEach(sink::appendReload);
      }
      RelayPosition start =
          RelayPosition.startOfSlot(server, snapshot.consistentPoint())
              .withPublication(publication);
      sink.commit(start);
      counters.committed(events + uncommitted);
      counters.setPosition(start);
      LOG.info("created the slot '{}' at {} and sent {} rows", config.slot(), start.lsn(), rows);
      return start;
    }
  }

  /** Behind a proxy or a DNS name, the stream may have reached another server than the session. */
  private void checkStream(RelayPosition start) {
    SlotMonitor.requireIntact(config, session.slot(), start);
    if (!session.isSlotActive()) {
      throw new RelayFailedException(
          "the stream has ended, or " + session.address() + " leads to several servers");
    }
  }

  private void stream(RelaySink sink, RelayPosition start) {
    session.slot().ifPresent(slot -> counters.beginStream(start.lsn(), slot.written()));
    Forwarder forwarder =
        new Forwarder(
            sink,
            start,
            config.tuning(),
            counters,
            end::completeExceptionally,
            () -> checkStream(start),
            nanoClock);
    try (OutboxStream stream =
        new OutboxStream(
            config,
            session.server(),
            forwarder,
            forwarder::acknowledge,
            end::completeExceptionally)) {
      monitor =
          new SlotMonitor(
              config, session, counters, forwarder::position, nanoClock, reportsBudgets);
      if (!end.isDone()) {
        forwarder.start();
        stream.start();
      }
      streaming = sink;
      LOG.info("relaying from {} at {}", start.lsn(), session.address());
      try {
        end.join();
      } catch (CompletionException e) {
        if (e.getCause() instanceof LedgerException) {
          stream.disconnect();
        }
        throw e;
      } finally {
        monitor = null;
        streaming = null;
        forwarder.stop(config.tuning().closeTimeout());
      }
    } catch (CompletionException e) {
      throw e.getCause() instanceof RuntimeException cause ? cause : e;
    }
  }
}
