package io.escapement.dispatcher.execution;

import io.escapement.dispatcher.discovery.DriverMailbox;
import io.escapement.dispatcher.discovery.TaskFinder;
import io.escapement.dispatcher.discovery.TaskFinder.Sizes;
import io.escapement.dispatcher.execution.Suspects.Rank;
import io.escapement.dispatcher.kafka.KafkaChannels;
import io.escapement.dispatcher.kafka.RecordAttempt;
import io.escapement.dispatcher.limits.Throttle;
import io.escapement.dispatcher.limits.Throttle.Permit;
import io.escapement.ledger.dispatch.ClaimAnswer;
import io.escapement.ledger.dispatch.ClaimRoom;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.Horizon;
import io.escapement.ledger.dispatch.NextClaim;
import io.escapement.ledger.dispatch.Route;
import io.escapement.ledger.dispatch.WorkFilter;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Claims the due tasks of one queue and starts them, as far as room and limits allow. Tasks that
 * have lost their last lease are left to {@link Suspects}.
 *
 * <p>If the answer to a claim was lost, the next turn asks the ledger which tasks it claimed, and
 * starts them.
 */
public final class QueueDriver {

  /**
   * What all drivers of a process share.
   *
   * @param work what this process has handlers and channels for
   */
  public record Shared(
      DispatchLedger ledger,
      WorkFilter work,
      Throttle throttle,
      HandlerPool pool,
      ChannelCalls calls,
      KafkaChannels kafka,
      Renewer renewer,
      Completer completer,
      SuspectTurns turns,
      Counters counters) {}

  /**
   * A claim that was sent.
   *
   * @param reserved the room in flight that it holds
   * @param rank null unless it is for suspects
   */
  private record Claim(String owner, int reserved, @Nullable Rank rank, long sentNanos) {}

  /** Added to the age of a lost claim, because the clock of a new primary may be ahead. */
  private static final Duration CLOCK_SLACK = Duration.ofMinutes(1);

  private static final Logger LOG = LoggerFactory.getLogger(QueueDriver.class);

  private final String queue;
  private final LongSupplier nanoClock;
  private final String owner;
  private final Shared shared;
  private final int claimBatch;
  private final TaskFinder finder;
  private final DriverMailbox mailbox;
  private final InFlightTasks inFlight;
  private final Suspects suspects;

  private long claims;

  /** How long the latest claim took. */
  private long claimNanos;

  private @Nullable Claim lostClaim;
  private boolean foundSuspects;

  /**
   * Whether this turn has claimed a full batch for handlers, so that another is likely to follow.
   */
  private boolean fullClaim;

  private volatile int threadShare;
  private volatile boolean stopping;
  private volatile Sizes sizes = new Sizes(0, 0, 0, 0, 0);

  /**
   * Creates a driver for one queue.
   *
   * @param process a unique name of this process's run
   * @param concurrency the most tasks in flight
   * @param threadShare how many tasks for handlers this queue may have in flight even if all
   *     threads are busy, so that another queue's backlog can't take every thread that becomes free
   */
  public QueueDriver(
      String queue,
      String process,
      Shared shared,
      TaskFinder.Settings settings,
      int concurrency,
      int threadShare,
      LongSupplier nanoClock) {
    this.nanoClock = nanoClock;
    this.queue = queue;
    this.owner = process + "/" + queue;
    this.shared = shared;
    this.claimBatch = settings.claimBatch();
    this.threadShare = threadShare;
    this.finder =
        new TaskFinder(
            queue,
            shared.work(),
            settings,
            shared.ledger(),
            shared.counters().notDue::increment,
            nanoClock);
    this.mailbox = new DriverMailbox(finder);
    this.inFlight = new InFlightTasks(concurrency);
    this.suspects = new Suspects(shared.turns(), shared.throttle(), inFlight);
    shared.renewer().watch(inFlight);
    shared.turns().watch(inFlight, mailbox::wakeUp);
  }

  public String queue() {
    return queue;
  }

  public Sizes sizes() {
    return sizes;
  }

  public InFlightTasks inFlight() {
    return inFlight;
  }

  public DriverMailbox mailbox() {
    return mailbox;
  }

  /** Leaves room for the driver of a further queue; any thread. */
  public void shrink(int concurrency, int threads) {
    inFlight.shrink(concurrency);
    threadShare = threads;
  }

  /** Prevents further claims; any thread. */
  public void stopClaiming() {
    stopping = true;
    mailbox.wakeUp();
  }

  /** Handles messages and timers, claims due tasks, and waits if there was nothing to do. */
  public void runOnce() throws InterruptedException {
    boolean wasFull = fullClaim;
    fullClaim = false;
    boolean busy;
    // Read the room before the claim, so that room which becomes free later ends the wait.
    ClaimRoom room = shared.throttle().room(0, 0, nanoClock.getAsLong());
    try {
      busy = mailbox.read() > 0;
      recoverLostClaim();
      finder.runOnce();
      busy |= !stopping && shared.throttle().inTurn(() -> claimSuspects() || claim());
    } finally {
      finder.endOffer();
      if (wasFull && !fullClaim) {
        shared.pool().startWaiting();
      }
      updateSizes(room);
    }
    if (!busy) {
      long idle = Math.min(finder.idleNanos(), suspects.idleNanos());
      if (!finder.isEmpty()) {
        idle = Math.min(idle, shared.throttle().idleNanos(room, nanoClock.getAsLong()));
      }
      mailbox.await(idle);
    }
  }

  private void updateSizes(ClaimRoom room) {
    Sizes found = finder.sizes(room);
    sizes =
        new Sizes(
            found.ready(),
            found.throttled() + suspects.size(),
            found.timers(),
            found.slots(),
            found.clockErrorNanos());
  }

  /** How many more tasks for handlers may be claimed. */
  private int freeHandlers() {
    return Math.max(
        0, Math.max(shared.pool().capacity(claimNanos), threadShare - inFlight.handlerTasks()));
  }

  /** Claims and starts suspects if it is their turn; returns whether it asked the ledger. */
  private boolean claimSuspects() {
    if (suspects.isIdle()) {
      return false;
    }
    long now = nanoClock.getAsLong();
    // The number of suspects decides how many run together, so find all of them first.
    if (!foundSuspects) {
      suspects.beginTurn(freeHandlers(), now);
    }
    foundSuspects = false;
    Suspects.Choice choice = suspects.choose(freeHandlers(), claimBatch, now);
    if (choice == null) {
      return false;
    }
    Claim claim = send(choice.tasks().size(), choice.rank());
    int maxLost = choice.rank().lostLeases();
    start(
        claim,
        shared
            .ledger()
            .claims()
            .claim(claim.owner(), shared.work(), choice.tasks(), maxLost, owner));
    return true;
  }

  /** Claims and starts tasks as far as there is room; returns whether it asked the ledger. */
  private boolean claim() {
    long now = nanoClock.getAsLong();
    int handlers = freeHandlers();
    int wanted = finder.isEmpty() ? 0 : shared.throttle().room(claimBatch, handlers, now).tasks();
    int reserved = inFlight.reserve(wanted);
    boolean asked = false;
    if (shared.turns().allowsOthers(now)) {
      if (finder.isEmpty()) {
        shared.turns().caughtUp(inFlight);
      } else {
        ClaimRoom room = shared.throttle().room(reserved, handlers, now);
        asked = finder.claim(room, next -> claim(next, reserved));
      }
    }
    inFlight.unreserve(asked ? 0 : reserved);
    return asked;
  }

  private NextClaim.Result claim(NextClaim next, int reserved) {
    Claim claim = send(reserved, null);
    NextClaim.Result result = shared.ledger().claims().claimNext(claim.owner(), owner, next);
    claimNanos = nanoClock.getAsLong() - claim.sentNanos();
    start(claim, result.answers());
    return result;
  }

  /** The claim counts as lost until it has an answer. */
  private Claim send(int reserved, @Nullable Rank rank) {
    Claim claim = new Claim(owner + "/" + ++claims, reserved, rank, nanoClock.getAsLong());
    lostClaim = claim;
    return claim;
  }

  /** Starts the tasks of a claim whose answer was lost. */
  public void recoverLostClaim() {
    Claim lost = lostClaim;
    if (lost == null) {
      return;
    }
    Duration age = CLOCK_SLACK.plusNanos(nanoClock.getAsLong() - lost.sentNanos());
    List<ClaimedTask> claimed = shared.ledger().claims().claimedBy(lost.owner(), queue, age);
    LOG.info("the answer to claim {} was lost; it got {} tasks", lost.owner(), claimed.size());
    start(lost, claimed.stream().<ClaimAnswer>map(ClaimAnswer.Claimed::new).toList());
  }

  private void start(Claim claim, List<ClaimAnswer> answers) {
    lostClaim = null;
    int started = 0;
    int forHandlers = 0;
    List<RecordAttempt> records = new ArrayList<>();
    for (ClaimAnswer answer : answers) {
      if (answer instanceof ClaimAnswer.Claimed got) {
        start(claim, got.lease(), records);
        started++;
        forHandlers += got.lease().action() == ClaimedTask.Action.RUN ? 1 : 0;
      } else if (answer instanceof ClaimAnswer.Suspect suspect) {
        foundSuspects |= suspects.add(suspect, claim.sentNanos());
      } else if (answer instanceof ClaimAnswer.NotDue later) {
        shared.counters().notDue.increment();
        // A claim can put a record off for less time than its hint takes.
        mailbox.promoted(
            List.of(
                new Horizon.Entry(
                    later.task(), later.tenant(), later.slot(), later.dueAt(), false)));
      }
    }
    if (!records.isEmpty()) {
      shared.kafka().submit(records);
    }
    inFlight.unreserve(claim.reserved() - started);
    fullClaim = forHandlers == claimBatch;
    if (fullClaim) {
      shared.pool().startFullGroups();
    } else {
      shared.pool().startWaiting();
    }
  }

  /** A task of a Kafka channel is only added to {@code records}. */
  private void start(Claim claim, ClaimedTask claimed, List<RecordAttempt> records) {
    Route route = new Route(claimed.kind(), claimed.channel());
    Permit permit = shared.throttle().tryAcquire(route, nanoClock.getAsLong());
    InFlightTask task =
        new InFlightTask(
            claimed,
            inFlight,
            mailbox,
            claim.sentNanos(),
            permit == null ? shared.throttle().none() : permit,
            nanoClock);
    inFlight.add(task);
    shared.renewer().added(task);
    shared.counters().claimed(queue, claimed);
    if (permit == null) {
      // A circuit breaker has opened during the claim, or the claim's answer was lost.
      shared.completer().release(task);
      return;
    }
    Rank rank = claim.rank();
    if (rank != null) {
      shared.turns().started(task, rank);
      if (!rank.isMild()) {
        LOG.info(
            "task {} of kind {} runs in isolation; consecutive lost leases: {}",
            claimed.task(),
            claimed.kind(),
            rank.lostLeases());
      }
    }
    if (!task.isCall()) {
      shared.pool().add(task);
    } else if (shared.kafka().names().contains(claimed.channel())) {
      records.add(new InFlightRecord(task, shared.completer(), shared.counters(), nanoClock));
    } else {
      shared.calls().submit(task);
    }
  }
}
