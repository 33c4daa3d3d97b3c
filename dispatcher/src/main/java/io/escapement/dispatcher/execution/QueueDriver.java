package io.escapement.dispatcher.execution;

import io.escapement.dispatcher.discovery.DriverMailbox;
import io.escapement.dispatcher.discovery.TaskCache;
import io.escapement.dispatcher.discovery.TaskFinder;
import io.escapement.dispatcher.execution.Suspects.Rank;
import io.escapement.dispatcher.limits.LaneGate;
import io.escapement.dispatcher.limits.LimitedLanes;
import io.escapement.dispatcher.limits.Throttle;
import io.escapement.dispatcher.limits.Throttle.Permit;
import io.escapement.ledger.dispatch.ClaimAnswer;
import io.escapement.ledger.dispatch.ClaimedTask;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.dispatch.WorkFilter;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Claims the due tasks of one queue and starts them, as far as room and limits allow. Tasks that
 * have lost their last lease are left to {@link Suspects}.
 *
 * <p>After an exception of the ledger the sweep finds the turn's tasks again. If the answer to a
 * claim was lost, the next turn asks the ledger which tasks it claimed, and starts them.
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
      Renewer renewer,
      SuspectTurns turns,
      Counters counters) {}

  /** Numbers for the statistics; {@code DispatcherStats} documents them. */
  public record Sizes(int ready, int throttled, int timers, int slots, long clockErrorNanos) {}

  /**
   * A claim that was sent.
   *
   * @param tasks those that have not been started yet
   * @param rank null unless they are suspects
   */
  private record Claim(
      String owner, Map<Long, Permit> tasks, @Nullable Rank rank, long sentNanos) {}

  private static final Logger LOG = LoggerFactory.getLogger(QueueDriver.class);

  private final String queue;
  private final LongSupplier nanoClock;
  private final String owner;
  private final Shared shared;
  private final int claimBatch;
  private final int threadShare;
  private final TaskFinder finder;
  private final TaskCache cache;
  private final DriverMailbox mailbox;
  private final LimitedLanes limited;
  private final LaneGate gate;
  private final InFlightTasks inFlight;
  private final Suspects suspects;

  private long claims;
  private @Nullable Claim lostClaim;
  private boolean hadRoom;
  private boolean foundSuspects;

  /**
   * Whether this turn has claimed a full batch for handlers, so that another is likely to follow.
   */
  private boolean fullClaim;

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
    this.finder = new TaskFinder(queue, settings, shared.ledger(), nanoClock);
    this.cache = finder.cache();
    this.limited = new LimitedLanes(finder, settings, nanoClock);
    this.mailbox = new DriverMailbox(finder, limited::ended);
    this.gate =
        new LaneGate(
            finder,
            shared.throttle(),
            limited,
            shared.ledger(),
            shared.work(),
            settings.knownLimit() / 8);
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

  /** Prevents further claims; any thread. */
  public void stopClaiming() {
    stopping = true;
    mailbox.wakeUp();
  }

  /** Handles messages and timers, claims due tasks, and waits if there was nothing to do. */
  public void runOnce() throws InterruptedException {
    if (work() == 0) {
      updateSizes();
      // Without room nothing can start until a task ends, which ends this wait.
      long gateNanos = hadRoom ? gate.idleNanos(nanoClock.getAsLong()) : Long.MAX_VALUE;
      long readNanos = Math.min(finder.idleNanos(), limited.idleNanos());
      mailbox.await(Math.min(readNanos, Math.min(gateNanos, suspects.idleNanos())));
    }
  }

  /** Returns how many things it has done. */
  private int work() {
    boolean wasFull = fullClaim;
    fullClaim = false;
    try {
      int done = mailbox.read();
      updateSizes();
      recoverLostClaim();
      done += limited.runOnce();
      done += finder.runOnce(gate.wanted());
      return stopping ? done : done + claimSuspects() + claim();
    } finally {
      if (wasFull && !fullClaim) {
        shared.pool().startWaiting();
      }
    }
  }

  private void updateSizes() {
    sizes =
        new Sizes(
            cache.ready() + gate.waitingForHandler(),
            gate.waitingForLimit() + suspects.size(),
            cache.timers(),
            finder.slots(),
            cache.clockErrorNanos());
  }

  /** How many more tasks for handlers may be claimed. */
  private int freeHandlers() {
    return Math.max(0, Math.max(shared.pool().capacity(), threadShare - inFlight.handlerTasks()));
  }

  /** Claims and starts suspects if it is their turn; returns how many it looked at. */
  private int claimSuspects() {
    if (suspects.isIdle()) {
      return 0;
    }
    long now = nanoClock.getAsLong();
    // Their number decides how many run together, so find all of them first.
    if (!foundSuspects) {
      suspects.beginTurn(freeHandlers(), now);
    }
    foundSuspects = false;
    Suspects.Choice choice = suspects.choose(freeHandlers(), claimBatch, now);
    if (choice == null) {
      return 0;
    }
    return claim(choice.tasks(), choice.rank());
  }

  /** Claims and starts tasks as far as there is room; returns how many it looked at. */
  private int claim() {
    int handlers = freeHandlers();
    int waiting = cache.ready() + gate.waitingForLimit() + gate.waitingForHandler();
    int wanted = Math.min(claimBatch, waiting);
    int room =
        inFlight.reserve(shared.throttle().isUnlimited() ? Math.min(wanted, handlers) : wanted);
    if (!shared.turns().allowsOthers(nanoClock.getAsLong())) {
      inFlight.unreserve(room);
      room = 0;
    } else if (waiting == 0) {
      shared.turns().caughtUp(inFlight);
    }
    hadRoom = room > 0;
    if (!hadRoom) {
      return 0;
    }
    Map<Long, Permit> chosen = new LinkedHashMap<>();
    int held;
    try {
      held = gate.choose(room, handlers, chosen, nanoClock.getAsLong());
    } catch (RuntimeException | Error e) {
      leaveToSweep(chosen);
      throw e;
    } finally {
      inFlight.unreserve(room - chosen.size());
    }
    return chosen.isEmpty() ? held : held + claim(chosen, null);
  }

  /** Returns how many tasks it asked for. Those that were refused leave room for another turn. */
  private int claim(Map<Long, Permit> tasks, @Nullable Rank rank) {
    Claim claim = new Claim(owner + "/" + ++claims, tasks, rank, nanoClock.getAsLong());
    int maxLost = rank == null ? 0 : rank.lostLeases();
    List<ClaimAnswer> answers;
    try {
      answers =
          shared
              .ledger()
              .claims()
              .claim(claim.owner(), shared.work(), tasks.keySet(), maxLost, owner);
    } catch (RuntimeException | Error e) {
      lostClaim = claim;
      throw e;
    }
    int forHandlers = 0;
    for (ClaimAnswer answer : answers) {
      switch (answer) {
        case ClaimAnswer.Claimed got -> {
          start(got.lease(), claim);
          forHandlers += got.lease().action() == ClaimedTask.Action.RUN ? 1 : 0;
        }
        case ClaimAnswer.Suspect suspect -> {
          suspects.add(suspect, claim.sentNanos());
          foundSuspects = true;
        }
        case ClaimAnswer.NotDue early -> {
          shared.counters().notDue.increment();
          cache.notDue(early.task(), early.dueAt());
        }
        case ClaimAnswer.Settled settled -> cache.forget(settled.task());
        case ClaimAnswer.Paused paused -> cache.forget(paused.task());
        case ClaimAnswer.Limited refused -> {} // kept below
        case ClaimAnswer.NotClaimable other -> cache.forget(other.task());
        case ClaimAnswer.NotVisible early -> cache.notVisible(early.task());
      }
    }
    fullClaim = forHandlers == claimBatch;
    if (fullClaim) {
      shared.pool().startFullGroups();
    } else {
      shared.pool().startWaiting();
    }
    limited.answered(answers, claim.sentNanos());
    cancel(tasks);
    return answers.size();
  }

  /** Starts the tasks of a claim whose answer was lost. */
  public void recoverLostClaim() {
    Claim lost = lostClaim;
    if (lost == null) {
      return;
    }
    List<ClaimedTask> claimed =
        shared.ledger().claims().claimedBy(lost.owner(), lost.tasks().keySet());
    LOG.info("the answer to claim {} was lost; it got {} tasks", lost.owner(), claimed.size());
    lostClaim = null;
    for (ClaimedTask task : claimed) {
      start(task, lost);
    }
    shared.pool().startWaiting();
    leaveToSweep(lost.tasks());
  }

  /** Starts a claimed task and removes it from the tasks of its claim. */
  private void start(ClaimedTask claimed, Claim claim) {
    Permit permit = Objects.requireNonNull(claim.tasks().remove(claimed.task()));
    InFlightTask task =
        new InFlightTask(claimed, inFlight, mailbox, claim.sentNanos(), permit, nanoClock);
    finder.claimed(task.key());
    inFlight.add(task);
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
    shared.renewer().added(task);
    shared.counters().claimed(queue, claimed);
    if (task.isCall()) {
      shared.calls().submit(task);
    } else {
      shared.pool().add(task);
    }
  }

  private void leaveToSweep(Map<Long, Permit> unclaimed) {
    cancel(unclaimed);
    unclaimed.keySet().forEach(cache::forget);
    cache.markIncomplete();
  }

  /** Releases the permits and the room of tasks that were not claimed. */
  private void cancel(Map<Long, Permit> unclaimed) {
    unclaimed.values().forEach(Permit::cancel);
    inFlight.unreserve(unclaimed.size());
  }
}
