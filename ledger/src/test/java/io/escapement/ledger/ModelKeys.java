package io.escapement.ledger;

import static io.escapement.ledger.LedgerModel.NONE;

import io.escapement.ledger.LedgerModel.Asked;
import io.escapement.ledger.ModelBudgets.Size;
import io.escapement.ledger.ModelCoverage.Case;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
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

  /** The tasks that were accepted in the mode REPLACE, and when their longest wait began. */
  private final Map<ModelTask, Long> waitsSince = new HashMap<>();

  /** The heads that were due and past their longest wait when the batch began. */
  private List<ModelTask> overdue = List.of();

  ModelKeys(LedgerModel model) {
    this.model = model;
  }

  void beginBatch() {
    overdue = waitsSince.keySet().stream().filter(this::isOverdue).toList();
  }

  private boolean isOverdue(ModelTask task) {
    Mode mode = modes.get(task.intent.asked.kind());
    return mode != null
        && mode.maxWait != NONE
        && task.waits()
        && task.due <= model.now
        && Objects.requireNonNull(waitsSince.get(task)) + mode.maxWait <= model.now;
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
  Size growth(Asked a, String channel) {
    Size own = new Size(1, a.bytes());
    return rival(a, channel)
        .map(rival -> a.isOlderThan(rival.intent.asked) ? own : Size.of(List.of(rival)))
        .map(own::minus)
        .orElse(own);
  }

  /** Puts an accepted task behind the others of its key, if it has one. */
  void append(ModelTask task) {
    Asked a = task.intent.asked;
    Key key = keyOf(a, task.channel.name()).orElse(null);
    if (key == null) {
      return;
    }
    Mode mode = Objects.requireNonNull(modes.get(a.kind()));
    ModelTask rival = rival(a, task.channel.name()).orElse(null);
    task.follow();
    tasks.computeIfAbsent(key, k -> new ArrayList<>()).add(task);
    if (rival == null) {
      if (mode.replaces) {
        waitsSince.put(task, a.issued());
      }
    } else if (a.isOlderThan(rival.intent.asked)) {
      model.coverage.reach(Case.REPLACED_ON_ARRIVAL);
      task.replace(rival.intent);
    } else {
      succeed(rival, task, mode.maxWait);
    }
    advance(key);
  }

  private void succeed(ModelTask rival, ModelTask task, long maxWait) {
    model.coverage.reach(Case.REPLACED);
    rival.replace(task.intent);
    long since = Objects.requireNonNull(waitsSince.get(rival));
    waitsSince.put(task, since);
    long latest = maxWait == NONE ? Long.MAX_VALUE : Math.max(since + maxWait, model.now);
    if (latest < task.wantedDue) {
      model.coverage.reach(Case.LONGEST_WAIT_APPLIED);
      task.wantedDue = latest;
    }
  }

  /** The task of which only one can stay if the request is accepted. */
  private Optional<ModelTask> rival(Asked a, String channel) {
    return keyOf(a, channel).stream()
        .filter(key -> replaces(a))
        .flatMap(key -> tasks.getOrDefault(key, List.of()).stream())
        .filter(t -> waitsSince.containsKey(t) && t.intent.asked.kind().equals(a.kind()))
        .filter(t -> !t.ended() && !t.started)
        .reduce((earlier, later) -> later)
        .filter(t -> !overdue.contains(t));
  }

  /** Gives every key its head, and returns the tasks that have got a due time. */
  List<ModelTask> advance() {
    List<ModelTask> promoted = new ArrayList<>();
    tasks.keySet().forEach(key -> advance(key).ifPresent(promoted::add));
    promoted.forEach(t -> model.coverage.reach(Case.FOLLOWER_PROMOTED));
    return promoted;
  }

  private Optional<ModelTask> advance(Key key) {
    Optional<ModelTask> head =
        tasks.getOrDefault(key, List.of()).stream()
            .filter(t -> !t.ended())
            .findFirst()
            .filter(ModelTask::follows);
    head.ifPresent(ModelTask::lead);
    return head.filter(ModelTask::waits);
  }
}
