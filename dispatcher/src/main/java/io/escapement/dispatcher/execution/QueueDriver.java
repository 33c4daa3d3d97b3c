package io.escapement.dispatcher.execution;

import io.escapement.dispatcher.discovery.DriverMailbox;
import io.escapement.dispatcher.discovery.TaskFinder;
import io.escapement.dispatcher.limits.LaneGate;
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
 * Claims the due tasks of one queue and starts them, as far as room and limits allow.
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
      Counters counters) {}

  /** Numbers for the statistics; {@code DispatcherStats} documents them. */
  public record Sizes(int ready, int throttled, int timers, int slots, long clockErrorNanos) {}

  /** A claim whose answer was lost. */
  private record LostClaim(String owner, Map<Long, Permit> tasks, long sentNanos) {}

  private static final Logger LOG = LoggerFactory.getLogger(QueueDriver.class);

  private final String queue;
  private final LongSupplier nanoClock;
  private final String owner;
  private final Shared shared;
  private final int claimBatch;
  private final int threadShare;
  private final TaskFinder finder;
  private final DriverMailbox mailbox;
  private final LaneGate gate;
  private final InFlightTasks inFlight;

  private long claims;
  private @Nullable LostClaim lostClaim;
  private boolean hadRoom;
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
      int threadShare) {
    this(queue, process, shared, settings, concurrency, threadShare, System::nanoTime);
  }

  /** The same with another monotonic clock. */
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
    this.mailbox = new DriverMailbox(finder);
    this.gate =
        new LaneGate(
            finder, shared.throttle(), shared.ledger(), shared.work(), settings.knownLimit() / 8);
    this.inFlight = new InFlightTasks(concurrency);
    shared.renewer().watch(inFlight);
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
    int done = mailbox.read();
    updateSizes();
    recoverLostClaim();
    done += finder.runOnce(gate.wanted());
    if (!stopping) {
      done += claim();
    }
    if (done == 0) {
      updateSizes();
      // Without room nothing can start until a task ends, which ends this wait.
      long gateNanos = hadRoom ? gate.idleNanos(nanoClock.getAsLong()) : Long.MAX_VALUE;
      mailbox.await(Math.min(finder.idleNanos(), gateNanos));
    }
  }

  private void updateSizes() {
    sizes =
        new Sizes(
            finder.ready() + gate.waitingForHandler(),
            gate.waitingForLimit(),
            finder.timers(),
            finder.slots(),
            finder.clockErrorNanos());
  }

  /** Claims and starts tasks as far as there is room; returns how many it looked at. */
  private int claim() {
    int handlers =
        Math.max(0, Math.max(shared.pool().capacity(), threadShare - inFlight.handlerTasks()));
    int waiting = finder.ready() + gate.waitingForLimit() + gate.waitingForHandler();
    int wanted = Math.min(claimBatch, waiting);
    int room =
        inFlight.reserve(shared.throttle().isUnlimited() ? Math.min(wanted, handlers) : wanted);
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
    return chosen.isEmpty() ? held : held + claim(chosen);
  }

  private int claim(Map<Long, Permit> tasks) {
    String claim = owner + "/" + ++claims;
    long sent = nanoClock.getAsLong();
    List<ClaimAnswer> answers;
    try {
      answers = shared.ledger().claim(claim, shared.work(), tasks.keySet());
    } catch (RuntimeException | Error e) {
      lostClaim = new LostClaim(claim, tasks, sent);
      throw e;
    }
    int claimed = 0;
    for (ClaimAnswer answer : answers) {
      switch (answer) {
        case ClaimAnswer.Claimed got -> {
          start(got.lease(), sent, tasks);
          claimed++;
        }
        case ClaimAnswer.NotDue early -> {
          shared.counters().notDue.increment();
          finder.notDue(early.task(), early.dueAt());
        }
        case ClaimAnswer.Settled settled -> finder.forget(settled.task());
        case ClaimAnswer.Paused paused -> finder.forget(paused.task());
        case ClaimAnswer.NotClaimable other -> finder.forget(other.task());
        case ClaimAnswer.NotVisible early -> finder.notVisible(early.task());
      }
    }
    cancel(tasks);
    return claimed;
  }

  /** Starts the tasks of a claim whose answer was lost. */
  public void recoverLostClaim() {
    LostClaim lost = lostClaim;
    if (lost == null) {
      return;
    }
    List<ClaimedTask> claimed = shared.ledger().claimedBy(lost.owner(), lost.tasks().keySet());
    LOG.info("the answer to claim {} was lost; it got {} tasks", lost.owner(), claimed.size());
    lostClaim = null;
    for (ClaimedTask task : claimed) {
      start(task, lost.sentNanos(), lost.tasks());
    }
    leaveToSweep(lost.tasks());
  }

  /** Starts a claimed task and removes it from the tasks of its claim. */
  private void start(ClaimedTask claimed, long sentNanos, Map<Long, Permit> tasks) {
    Permit permit = Objects.requireNonNull(tasks.remove(claimed.task()));
    InFlightTask task = new InFlightTask(claimed, inFlight, mailbox, sentNanos, permit, nanoClock);
    finder.claimed(task.key());
    inFlight.add(task);
    shared.renewer().added(task);
    shared.counters().claimed(queue, claimed);
    if (task.isCall()) {
      shared.calls().submit(task);
    } else {
      shared.pool().submit(task);
    }
  }

  private void leaveToSweep(Map<Long, Permit> unclaimed) {
    cancel(unclaimed);
    unclaimed.keySet().forEach(finder::forget);
    finder.markIncomplete();
  }

  /** Releases the permits and the room of tasks that were not claimed. */
  private void cancel(Map<Long, Permit> unclaimed) {
    unclaimed.values().forEach(Permit::cancel);
    inFlight.unreserve(unclaimed.size());
  }
}
