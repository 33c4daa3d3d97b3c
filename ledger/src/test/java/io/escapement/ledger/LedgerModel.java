package io.escapement.ledger;

import io.escapement.ledger.ModelBudgets.Size;
import io.escapement.ledger.ModelCoverage.Case;
import io.escapement.ledger.admission.Decision;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.LongSupplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * What the ledger promises, in memory: written from the design's words, not from its SQL.
 *
 * <p>Time is counted in ticks, and stands still unless {@link #now} is moved. Answers and rows are
 * lines of text that begin with what they are about. One thread.
 */
final class LedgerModel {

  static final Duration TICK = Duration.ofMinutes(10);
  static final long NONE = Long.MIN_VALUE;
  static final int WINDOW_TICKS = 12;
  static final int MAX_VALUE_BYTES = 24;

  /**
   * A request; its times are in ticks.
   *
   * @param moment orders the requests that were issued in one tick
   */
  record Asked(
      String source,
      String id,
      String tenant,
      String kind,
      @Nullable String subject,
      String value,
      long issued,
      int moment,
      long due,
      long expires,
      @Nullable Integer maxAttempts) {

    @Override
    public String toString() {
      return "%s %s of %s, %s to %s, '%s' issued %d"
              .formatted(source, id, tenant, kind, subject, value, issued)
          + (due == NONE ? "" : " due " + due)
          + (expires == NONE ? "" : " expires " + expires)
          + (maxAttempts == null ? "" : " tries " + maxAttempts);
    }

    Asked at(long newIssued, int newMoment, long newDue) {
      return new Asked(
          source,
          id,
          tenant,
          kind,
          subject,
          value,
          newIssued,
          newMoment,
          newDue,
          NONE,
          maxAttempts);
    }

    boolean isOlderThan(Asked other) {
      return issued < other.issued || (issued == other.issued && moment < other.moment);
    }

    String name() {
      return source + "|" + id;
    }

    boolean isNamed(String name) {
      return name.equals(name());
    }

    int bytes() {
      return value.getBytes(StandardCharsets.UTF_8).length;
    }

    /** Whether it asks for the same; its other attributes stay the first one's. */
    boolean same(Asked other) {
      return tenant.equals(other.tenant)
          && kind.equals(other.kind)
          && Objects.equals(subject, other.subject)
          && value.equals(other.value);
    }
  }

  /** A request that was accepted. */
  static final class Intent {
    final String key;
    final Asked asked;
    final long acceptedAt;
    final List<ModelTask> tasks = new ArrayList<>();

    /** Its failed tasks that an operator's retry has followed. */
    final List<ModelTask> retried = new ArrayList<>();

    final Set<String> sources = new TreeSet<>();
    final @Nullable String schedule;
    long lastIssued;

    Intent(String key, Asked asked, @Nullable String schedule, long now) {
      this.schedule = schedule;
      this.key = key;
      this.asked = asked;
      this.acceptedAt = now;
      this.lastIssued = asked.issued;
      sources.add(asked.source);
    }

    List<ModelTask> allTasks() {
      return Stream.concat(retried.stream(), tasks.stream()).toList();
    }
  }

  /** A request that is enqueued, and that ingest has yet to decide. */
  static final class Undecided {
    Asked asked;

    /** The key that it had when it was enqueued. */
    final Optional<ModelKeys.Key> key;

    @Nullable String schedule;
    @Nullable ModelTask retryOf;
    boolean cancelled;

    Undecided(Asked asked, Optional<ModelKeys.Key> key) {
      this.asked = asked;
      this.key = key;
    }
  }

  final Map<String, ChannelDefinition> channels = new TreeMap<>();
  final Map<String, KindDefinition> kinds = new TreeMap<>();
  final Map<String, Intent> intents = new LinkedHashMap<>();

  /** The undecided requests, by their numbers. */
  final Map<Long, Undecided> enqueued = new TreeMap<>();

  /** The undecided requests that were cancelled when the batch began. Their ids are taken. */
  private List<Asked> cancelledEarly = List.of();

  /** By source and id, when an undecided request was last cancelled. */
  final Map<String, Long> cancelledAt = new TreeMap<>();

  final Map<String, Preference> preferences = new TreeMap<>();
  final Set<String> pauses = new TreeSet<>();

  final ModelBudgets budgets = new ModelBudgets(this);
  final ModelLimits limits = new ModelLimits(this);
  final ModelKeys keys = new ModelKeys(this);
  final ModelClaims claims = new ModelClaims(this);
  final ModelRetention retention = new ModelRetention(this);
  final ModelOwners owners = new ModelOwners();
  final ModelLocks locks = new ModelLocks();
  final Map<String, ModelSchedule> schedules = new TreeMap<>();
  final ModelCoverage coverage;

  /** What outcome events tell; whoever reads it takes it away. */
  final List<String> told = new ArrayList<>();

  long now;

  /** How often the database's clock was read. */
  int moment;

  LedgerModel(ModelCoverage coverage) {
    this.coverage = coverage;
  }

  List<ModelTask> tasks() {
    return intents.values().stream().flatMap(i -> i.allTasks().stream()).toList();
  }

  KindDefinition kind(ModelTask t) {
    return Objects.requireNonNull(kinds.get(t.intent.asked.kind));
  }

  void pass(long ticks) {
    now += ticks;
    limits.pass(ticks);
  }

  // Admission

  /** A small request that is issued and due now. */
  Asked asked(String source, String id, String tenant, String kind, @Nullable String subject) {
    return new Asked(source, id, tenant, kind, subject, "v", now, moment, now, NONE, null);
  }

  private static boolean routed(KindDefinition kind) {
    return kind.routing() == KindDefinition.Routing.PREFERENCE;
  }

  boolean isRouted(Asked a) {
    return routed(Objects.requireNonNull(kinds.get(a.kind)));
  }

  private static String key(KindDefinition kind, Asked a) {
    String tenant = a.tenant.replace("%", "%25").replace("/", "%2F");
    return (routed(kind) ? "escapement:" + tenant + "/" + a.subject : a.source) + "|" + a.id;
  }

  String key(Asked a) {
    return key(kinds.get(a.kind), a);
  }

  Undecided enqueue(long number, Asked a) {
    Undecided request = new Undecided(a, keys.keyOf(a, null));
    enqueued.put(number, request);
    return request;
  }

  List<Asked> enqueuedRequests() {
    return enqueued.values().stream().map(e -> e.asked).toList();
  }

  /** The undecided requests that were enqueued before one, with its key. */
  List<Asked> before(long number, Undecided request) {
    return enqueued.entrySet().stream()
        .filter(
            e ->
                e.getKey() < number
                    && request.key.isPresent()
                    && e.getValue().key.equals(request.key))
        .map(e -> e.getValue().asked)
        .toList();
  }

  /** Runs the admissions of one transaction. */
  void inBatch(Runnable admissions) {
    cancelledEarly =
        enqueued.values().stream()
            .filter(e -> e.cancelled && e.retryOf == null)
            .map(e -> e.asked)
            .toList();
    keys.beginBatch();
    admissions.run();
    keys.endBatch();
  }

  /** Decides a record of Kafka. */
  Decision admit(Asked a) {
    return admit(a, null);
  }

  Decision decide(Undecided request) {
    return request.retryOf == null
        ? admit(request.asked, request)
        : accept(request.retryOf.intent, request.asked, request);
  }

  private Decision admit(Asked a, @Nullable Undecided from) {
    KindDefinition kind = kinds.get(a.kind);
    if (kind == null
        || a.issued > now
        || (a.expires != NONE && a.expires <= (a.due == NONE ? a.issued : a.due))
        || (routed(kind) && a.subject == null)
        || a.source.startsWith("escapement:")) {
      return Decision.INVALID;
    }
    String key = key(kind, a);
    boolean cancelled = from != null && from.cancelled;
    for (Asked first : cancelledEarly) {
      if (!cancelled && first.isNamed(a.name()) && key(first).equals(key)) {
        coverage.reach(Case.ID_OF_AN_EARLY_CANCELLATION_USED);
        return first.same(a) ? Decision.REPLAY : Decision.CONFLICT;
      }
    }
    Intent known = intents.get(key);
    if (known != null && known.asked.same(a)) {
      known.lastIssued = Math.max(known.lastIssued, a.issued);
      known.sources.add(a.source);
      return Decision.REPLAY;
    }
    if (known != null) {
      return Decision.CONFLICT;
    }
    if (from == null && a.issued + WINDOW_TICKS <= now) {
      return Decision.TOO_OLD;
    }
    if (a.bytes() > MAX_VALUE_BYTES) {
      return Decision.OVERSIZE;
    }
    return accept(new Intent(key, a, from == null ? null : from.schedule, now), a, from);
  }

  /** Gives a new or a retried request its tasks, if there is room. */
  private Decision accept(Intent intent, Asked a, @Nullable Undecided from) {
    KindDefinition kind = Objects.requireNonNull(kinds.get(a.kind));
    boolean cancelled = from != null && from.cancelled;
    List<String> to =
        kind.channels().stream()
            .filter(c -> !routed(kind) || wants(a.tenant, String.valueOf(a.subject), c))
            .toList();
    Size growth = to.stream().map(c -> keys.growth(a, c, from)).reduce(Size.ZERO, Size::plus);
    Decision decision = cancelled ? Decision.ACCEPTED : budgets.admit(a.tenant, growth);
    if (decision != Decision.ACCEPTED) {
      return decision;
    }
    intents.put(intent.key, intent);
    intent.retried.addAll(intent.tasks);
    intent.tasks.clear();
    for (String channel : to) {
      int tries = a.maxAttempts == null ? kind.maxAttempts() : a.maxAttempts;
      ChannelDefinition c = Objects.requireNonNull(channels.get(channel));
      // An occurrence can take over the due time of a dropped one.
      long due = intent.schedule != null && a.due < a.issued ? a.due : Math.max(a.due, now);
      ModelTask task = new ModelTask(this, intent, c, kind.queue(), tries, due);
      intent.tasks.add(task);
      keys.append(task, a, from);
      if (cancelled && !task.ended()) {
        task.cancel(false);
        task.endedAt = cancelledAt.getOrDefault(a.name(), now);
      }
    }
    return Decision.ACCEPTED;
  }

  boolean wants(String tenant, String subject, String channel) {
    Preference p = preferences.get(tenant + "|" + subject + "|" + channel);
    return p != null && p.enabled();
  }

  boolean setPreference(Preference p) {
    String key = p.tenant() + "|" + p.subject() + "|" + p.channel();
    Preference old = preferences.get(key);
    long last = old == null ? 0 : Objects.requireNonNull(old.version());
    Long version = p.version();
    if (version != null && version <= last) {
      return false;
    }
    long next = version == null ? last + 1 : version;
    preferences.put(
        key, new Preference(p.tenant(), p.subject(), p.channel(), p.address(), p.enabled(), next));
    return true;
  }

  // Operators

  /** The accepted requests that a source and id mean. */
  List<Intent> named(String name) {
    return intents.values().stream()
        .filter(
            i ->
                i.key.equals(name)
                    || i.sources.stream().anyMatch(source -> name.equals(source + "|" + i.asked.id))
                    || enqueuedRequests().stream()
                        .anyMatch(a -> a.isNamed(name) && key(a).equals(i.key) && a.same(i.asked)))
        .toList();
  }

  /** The enqueued requests with a source and id that repeat none of them. */
  List<Undecided> undecided(String name) {
    List<String> known = named(name).stream().map(i -> i.key).toList();
    return enqueued.values().stream()
        .filter(e -> e.asked.isNamed(name) && (e.retryOf != null || !known.contains(key(e.asked))))
        .toList();
  }

  /** The tasks that a source and id stand for. A retry takes the place of the failed one. */
  List<ModelTask> tasksOf(String name) {
    return named(name).stream().flatMap(i -> i.tasks.stream()).filter(t -> !isRetried(t)).toList();
  }

  boolean isLocked(String name) {
    return name.equals(locks.request) || tasksOf(name).stream().anyMatch(locks.tasks::contains);
  }

  /** The state of a request as its application sees it, decided or not. */
  String find(String name, String kind) {
    Intent known = intents.get(name);
    if (known != null && !isRetried(known.tasks.getFirst())) {
      return known.asked.kind.equals(kind) ? known.tasks.getFirst().visibleState() : "NOT_FOUND";
    }
    return enqueued.values().stream()
        .filter(e -> e.asked.isNamed(name) && (known == null || e.retryOf != null))
        .findFirst()
        .filter(e -> e.asked.kind.equals(kind))
        .map(e -> e.cancelled ? "CANCELLED" : "SCHEDULED")
        .orElse("NOT_FOUND");
  }

  /** A failed task stays final; its request is enqueued again, under a number of the ledger's. */
  String retry(ModelTask t, int attempt, LongSupplier number) {
    Asked a = t.intent.asked;
    if (t.state != TaskState.FAILED) {
      return t.redrive(attempt);
    }
    if (t.attempt != attempt) {
      return "WRONG_ATTEMPT";
    }
    if (isRetried(t)) {
      return "ALREADY_COPIED";
    }
    if (isRouted(a)
        || t.wasCancelled()
        || keys.isSuperseded(t)
        || t.intent.allTasks().stream().anyMatch(ModelTask::mayHaveBeenAccepted)) {
      return "NOT_COPIED";
    }
    Undecided retry = enqueue(number.getAsLong(), a.at(now, moment, now));
    retry.retryOf = t;
    retry.schedule = t.intent.schedule;
    coverage.reach(Case.RETRIED);
    coverage.reachIf(retry.key.isPresent(), Case.RETRIED_IN_A_KEY);
    coverage.reachIf(retry.schedule != null, Case.OCCURRENCE_RETRIED);
    return "COPIED";
  }

  private boolean isRetried(ModelTask t) {
    return t.intent.retried.contains(t)
        || enqueued.values().stream().anyMatch(e -> t.equals(e.retryOf));
  }

  List<String> cancel(String name, boolean unstartedOnly) {
    List<String> answers = new ArrayList<>();
    List<Undecided> undecided = undecided(name);
    if (undecided.stream().anyMatch(e -> !e.cancelled)) {
      undecided.forEach(e -> e.cancelled = true);
      cancelledAt.put(name, now);
      coverage.reachIf(undecided.getFirst().retryOf != null, Case.RETRY_CANCELLED);
      answers.add("CANCELLED_UNSTARTED");
    } else if (!undecided.isEmpty()) {
      answers.add("ALREADY_CANCELLED");
    } else if (named(name).isEmpty()) {
      answers.add("NOT_FOUND");
    }
    tasksOf(name).forEach(t -> answers.add(t.label + " " + t.cancel(unstartedOnly)));
    return answers;
  }

  String resolve(ModelTask t, String resolution) {
    if (!t.parked()) {
      return "NOT_PARKED";
    }
    t.transition("MANUAL_" + resolution, NONE);
    return t.state.name();
  }

  // Rows

  static long ticks(@Nullable Duration d) {
    return d == null ? 0 : d.dividedBy(TICK);
  }

  static String ago(long time, long now) {
    return time == NONE ? "-" : String.valueOf(time - now);
  }

  /** Every row, as text; see the query that says the same of the tables. */
  List<String> lines() {
    List<String> lines = new ArrayList<>();
    for (Intent i : intents.values()) {
      lines.add(
          "intent %s %s %s %d %s %s"
              .formatted(
                  i.key,
                  i.asked.tenant,
                  i.asked.kind,
                  i.tasks.size(),
                  ago(i.acceptedAt, now),
                  ago(i.lastIssued, now)));
      i.allTasks().forEach(t -> lines.addAll(t.lines()));
    }
    budgets.addLines(lines);
    limits.addLines(lines);
    preferences.forEach(
        (key, p) ->
            lines.add(
                "preference %s %s %s %d".formatted(key, p.enabled(), p.address(), p.version())));
    enqueued.forEach(
        (number, e) -> {
          if (!e.cancelled) {
            lines.add("enqueued " + number + " " + ago(e.asked.due, now));
          }
        });
    schedules.values().forEach(s -> lines.add(s.line()));
    pauses.forEach(p -> lines.add("pause " + p));
    lines.sort(null);
    return lines;
  }
}
