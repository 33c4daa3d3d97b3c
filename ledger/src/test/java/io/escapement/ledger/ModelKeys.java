package io.escapement.ledger;

import static io.escapement.ledger.LedgerModel.NONE;

import io.escapement.ledger.LedgerModel.Asked;
import io.escapement.ledger.LedgerModel.Undecided;
import io.escapement.ledger.ModelBudgets.Size;
import io.escapement.ledger.ModelCoverage.Case;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Order and replacement by key in the {@link LedgerModel}. */
final class ModelKeys {

  /**
   * What the subjects of a kind mean.
   *
   * @param maxWait in ticks, or {@link LedgerModel#NONE}
   */
  record Mode(boolean replaces, String group, long maxWait) {}

  /** The channel is null for an undecided request, and for a kind with fixed routing. */
  record Key(String tenant, String group, String subject, @Nullable String channel) {}

  /** By kind; a kind without keys has none. */
  final Map<String, Mode> modes = new HashMap<>();

  private final LedgerModel model;

  /** In the order of acceptance. */
  private final Map<Key, List<ModelTask>> tasks = new HashMap<>();

  /** The tasks that were accepted in the mode REPLACE, and the request that began their wait. */
  private final Map<ModelTask, Asked> waitsSince = new HashMap<>();

  /** The tasks that kept their positions when the batch began. */
  private List<ModelTask> overdue = List.of();

  /** The tasks of the batch. */
  private final Set<ModelTask> appended = new HashSet<>();

  ModelKeys(LedgerModel model) {
    this.model = model;
  }

  void beginBatch() {
    overdue = waitsSince.keySet().stream().filter(this::isOverdue).toList();
  }

  /** The batch's keys get their heads, except behind a request that came cancelled. */
  void endBatch() {
    for (List<ModelTask> key : tasks.values()) {
      if (key.stream().anyMatch(appended::contains)) {
        key.stream()
            .filter(t -> !t.ended() || (appended.contains(t) && t.attempt == 0))
            .findFirst()
            .filter(this::canLead)
            .ifPresent(t -> t.lead(appended.contains(t) ? NONE : model.now));
      }
    }
    appended.clear();
  }

  /**
   * The first waiting task of a kind keeps its position once it is due and past its longest wait.
   */
  private boolean isOverdue(ModelTask task) {
    Mode mode = modes.get(task.intent.asked.kind());
    List<ModelTask> key = tasksOfKey(task);
    return mode != null
        && mode.maxWait != NONE
        && task.state == TaskState.SCHEDULED
        && Math.max(task.due, task.wantedDue) <= model.now
        && Objects.requireNonNull(waitsSince.get(task)).issued() + mode.maxWait <= model.now
        && latest(key.subList(0, key.indexOf(task)), task.intent.asked)
            .filter(ModelTask::replaceable)
            .isEmpty();
  }

  /** Empty if the task has no key. */
  List<ModelTask> tasksOfKey(ModelTask task) {
    return tasks.values().stream().filter(key -> key.contains(task)).findAny().orElse(List.of());
  }

  private boolean canLead(ModelTask task) {
    return task.follows() && !model.locks.tasks.contains(task);
  }

  boolean canBeReplaced(ModelTask task) {
    return waitsSince.containsKey(task) && task.replaceable();
  }

  /**
   * Whether a task of a request's kind has kept its position before a newer one, for its longest
   * wait.
   */
  boolean hasKeptTask(Asked a) {
    return waitsSince.keySet().stream()
        .filter(t -> t.replaceable() && t.intent.asked.kind().equals(a.kind()))
        .anyMatch(t -> !latest(tasksOfKey(t), a).equals(Optional.of(t)));
  }

  /** Whether a task of a replacing kind is not its key's latest request, decided or not. */
  boolean isSuperseded(ModelTask task) {
    Asked a = task.intent.asked;
    return replaces(a)
        && (!predecessor(a, task.channel.name()).equals(Optional.of(task))
            || model.enqueued.values().stream()
                .filter(e -> !e.cancelled && !model.intents.containsKey(model.key(e.asked)))
                .anyMatch(e -> e.key.equals(keyOf(a, null)) && e.asked.kind().equals(a.kind())));
  }

  boolean precedes(ModelTask other, ModelTask task) {
    return tasksOfKey(task).stream().takeWhile(t -> !t.equals(task)).anyMatch(other::equals);
  }

  boolean hasFollowers(ModelTask task) {
    return tasksOfKey(task).stream()
        .dropWhile(t -> !t.equals(task))
        .skip(1)
        .anyMatch(t -> !t.ended());
  }

  void forget(List<ModelTask> forgotten) {
    tasks.values().forEach(key -> key.removeAll(forgotten));
    forgotten.forEach(waitsSince::remove);
  }

  /** The key of a request by the present mode of its kind. */
  Optional<Key> keyOf(Asked a, @Nullable String channel) {
    Mode mode = modes.get(a.kind());
    String subject = a.subject();
    return mode == null || subject == null
        ? Optional.empty()
        : Optional.of(new Key(a.tenant(), mode.group, subject, model.isRouted(a) ? channel : null));
  }

  boolean replaces(Asked a) {
    Mode mode = modes.get(a.kind());
    return mode != null && mode.replaces && a.subject() != null;
  }

  /** The tasks with keys that have not ended. */
  List<ModelTask> outstanding() {
    return model.tasks().stream()
        .filter(t -> !t.ended() && tasks.values().stream().anyMatch(key -> key.contains(t)))
        .toList();
  }

  /** What a request's task for a channel adds to the budgets, less what it replaces. */
  Size growth(Asked a, String channel, @Nullable Undecided from) {
    Optional<ModelTask> predecessor = predecessor(a, channel);
    return predecessor.isPresent() && isStale(a, predecessor.get(), from)
        ? Size.ZERO
        : new Size(1, a.bytes())
            .minus(Size.of(predecessor.filter(this::givesWay).stream().toList()));
  }

  private boolean givesWay(ModelTask predecessor) {
    return predecessor.replaceable() && !overdue.contains(predecessor);
  }

  /** An enqueued request with its predecessor's data may have been committed after that started. */
  private boolean isStale(Asked a, ModelTask predecessor, @Nullable Undecided from) {
    if (from != null && from.retryOf != null) {
      return !predecessor.intent.equals(from.retryOf.intent);
    }
    Asked other = predecessor.intent.asked;
    return a.isOlderThan(other)
        && (from == null || givesWay(predecessor) || !a.value().equals(other.value()));
  }

  /** Puts an accepted task behind the others of its key, if it has one. */
  void append(ModelTask task, Asked a, @Nullable Undecided from) {
    Key key = keyOf(a, task.channel.name()).orElse(null);
    if (key == null) {
      return;
    }
    Mode mode = Objects.requireNonNull(modes.get(a.kind()));
    ModelTask predecessor = predecessor(a, task.channel.name()).orElse(null);
    task.follow();
    tasks.computeIfAbsent(key, k -> new ArrayList<>()).add(task);
    appended.add(task);
    if (predecessor != null && isStale(a, predecessor, from)) {
      model.coverage.reach(Case.REPLACED_ON_ARRIVAL);
      model.coverage.reachIf(predecessor.started, Case.OLDER_THAN_A_STARTED_TASK);
      task.replace(predecessor.intent);
    } else if (predecessor != null && givesWay(predecessor)) {
      model.coverage.reachIf(predecessor.started, Case.QUARANTINED_TASK_REPLACED);
      model.coverage.reachIf(from != null && from.cancelled, Case.REPLACED_BY_A_CANCELLED_REQUEST);
      succeed(predecessor, task, mode.maxWait);
    } else if (mode.replaces) {
      model.coverage.reachIf(
          predecessor != null && predecessor.follows(), Case.OVERDUE_FOLLOWER_KEPT);
      waitsSince.put(task, a);
    }
  }

  private void succeed(ModelTask predecessor, ModelTask task, long maxWait) {
    model.coverage.reach(Case.REPLACED);
    predecessor.replace(task.intent);
    Asked since = Objects.requireNonNull(waitsSince.get(predecessor));
    waitsSince.put(task, since);
    if (maxWait == NONE) {
      return;
    }
    long end = since.issued() + maxWait;
    boolean backdated =
        task.intent.schedule != null
            && since.at(end, since.moment(), NONE).isOlderThan(task.intent.asked);
    long latest = backdated ? end : Math.max(end, model.now);
    if (latest < task.wantedDue) {
      model.coverage.reach(Case.LONGEST_WAIT_APPLIED);
      task.wantedDue = latest;
    }
  }

  /** The task that a replacing request is compared with. */
  private Optional<ModelTask> predecessor(Asked a, String channel) {
    return keyOf(a, channel)
        .filter(key -> replaces(a))
        .flatMap(key -> latest(tasks.getOrDefault(key, List.of()), a));
  }

  /** The last task of a request's kind that came in the mode REPLACE and is not cancelled. */
  private Optional<ModelTask> latest(List<ModelTask> key, Asked a) {
    return key.reversed().stream()
        .filter(t -> waitsSince.containsKey(t) && t.intent.asked.kind().equals(a.kind()))
        .filter(t -> t.state != TaskState.CANCELLED)
        .findFirst();
  }

  /** Advances all keys until nothing changes. */
  List<ModelTask> advance() {
    List<ModelTask> promoted = new ArrayList<>();
    long followers;
    do {
      followers = followers();
      promoted.addAll(advance(t -> true));
    } while (followers() < followers);
    model.coverage.reachIf(
        model.locks.open && !promoted.isEmpty(), Case.KEY_ADVANCED_BESIDE_A_TRANSACTION);
    return promoted;
  }

  private long followers() {
    return outstanding().stream().filter(ModelTask::follows).count();
  }

  /** Advances the keys with such a first follower. Returns the tasks that have got a due time. */
  List<ModelTask> advance(Predicate<ModelTask> wanted) {
    List<ModelTask> promoted = new ArrayList<>();
    for (List<ModelTask> key : tasks.values()) {
      if (key.stream().filter(t -> !t.ended() && t.follows()).limit(1).anyMatch(wanted)) {
        head(key).ifPresent(head -> replaceIfQuarantined(head, key));
        Optional<ModelTask> next = head(key).filter(this::canLead);
        next.ifPresent(t -> t.lead(model.now));
        next.filter(ModelTask::waits).ifPresent(promoted::add);
      }
    }
    promoted.forEach(t -> model.coverage.reach(Case.FOLLOWER_PROMOTED));
    return promoted;
  }

  /** A quarantined head does not block the request that corrects it. */
  private void replaceIfQuarantined(ModelTask head, List<ModelTask> key) {
    if (head.state == TaskState.QUARANTINED && !head.follows() && canBeReplaced(head)) {
      latest(key, head.intent.asked)
          .filter(t -> !t.equals(head))
          .ifPresent(t -> head.replace(t.intent));
    }
  }

  private static Optional<ModelTask> head(List<ModelTask> key) {
    return key.stream().filter(t -> !t.ended()).findFirst();
  }
}
