package io.escapement.ledger;

import io.escapement.ledger.ModelBudgets.Size;
import io.escapement.ledger.admission.Decision;
import io.escapement.ledger.dispatch.WorkFilter;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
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

  private static final int HOUR_TICKS = 6;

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
    final Set<String> sources = new TreeSet<>();
    long lastIssued;

    Intent(String key, Asked asked, long now) {
      this.key = key;
      this.asked = asked;
      this.acceptedAt = now;
      this.lastIssued = asked.issued;
      sources.add(asked.source);
    }
  }

  final Map<String, ChannelDefinition> channels = new TreeMap<>();
  final Map<String, KindDefinition> kinds = new TreeMap<>();
  final Map<String, Intent> intents = new LinkedHashMap<>();

  /** The undecided requests, by their numbers. */
  final Map<Long, Asked> enqueued = new TreeMap<>();

  /** The keys that requests had when they were enqueued. */
  private final Map<Long, ModelKeys.Key> enqueuedKeys = new TreeMap<>();

  final Map<String, Preference> preferences = new TreeMap<>();
  final Set<String> pauses = new TreeSet<>();

  final ModelBudgets budgets = new ModelBudgets(this);
  final ModelLimits limits = new ModelLimits(this);
  final ModelKeys keys = new ModelKeys(this);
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
    return intents.values().stream().flatMap(i -> i.tasks.stream()).toList();
  }

  /** An enqueued request does not age: it would get near the end of the replay window. */
  void pass(long ticks) {
    now += ticks;
    limits.pass(ticks);
    enqueued.replaceAll((number, a) -> a.at(a.issued + ticks, a.moment, a.due));
  }

  // Admission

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

  void enqueue(long number, Asked a) {
    enqueued.put(number, a);
    keys.keyOf(a, null).ifPresent(key -> enqueuedKeys.put(number, key));
  }

  /** Whether an earlier request of an enqueued one's key is undecided. */
  boolean isOutOfTurn(long number) {
    ModelKeys.Key key = enqueuedKeys.get(number);
    return key != null
        && enqueued.keySet().stream().anyMatch(n -> n < number && key.equals(enqueuedKeys.get(n)));
  }

  Decision admit(Asked a) {
    KindDefinition kind = kinds.get(a.kind);
    if (kind == null
        || a.issued > now
        || (a.expires != NONE && a.expires <= (a.due == NONE ? a.issued : a.due))
        || (routed(kind) && a.subject == null)
        || a.source.startsWith("escapement:")) {
      return Decision.INVALID;
    }
    String key = key(kind, a);
    Intent known = intents.get(key);
    if (known != null && known.asked.same(a)) {
      known.lastIssued = Math.max(known.lastIssued, a.issued);
      known.sources.add(a.source);
      return Decision.REPLAY;
    }
    if (known != null) {
      return Decision.CONFLICT;
    }
    if (a.issued + WINDOW_TICKS <= now) {
      return Decision.TOO_OLD;
    }
    if (a.bytes() > MAX_VALUE_BYTES) {
      return Decision.OVERSIZE;
    }
    List<String> to =
        kind.channels().stream()
            .filter(c -> !routed(kind) || wants(a.tenant, String.valueOf(a.subject), c))
            .toList();
    Size growth = to.stream().map(c -> keys.growth(a, c)).reduce(Size.ZERO, Size::plus);
    Decision decision = budgets.admit(a.tenant, growth);
    if (decision != Decision.ACCEPTED) {
      return decision;
    }
    Intent intent = new Intent(key, a, now);
    intents.put(key, intent);
    for (String channel : to) {
      int tries = a.maxAttempts == null ? kind.maxAttempts() : a.maxAttempts;
      ChannelDefinition c = Objects.requireNonNull(channels.get(channel));
      intent.tasks.add(new ModelTask(this, intent, c, kind.queue(), tries, Math.max(a.due, now)));
      keys.append(intent.tasks.getLast());
    }
    return Decision.ACCEPTED;
  }

  private boolean wants(String tenant, String subject, String channel) {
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

  // Claims

  boolean paused(ModelTask t) {
    return pauses.contains("queue " + t.queue)
        || pauses.contains("kind " + t.intent.asked.kind)
        || pauses.contains("channel " + t.channel.name())
        || pauses.contains("tenant " + t.intent.asked.tenant);
  }

  static boolean serves(WorkFilter work, ModelTask t) {
    return (work.channels() == null || work.channels().contains(t.channel.name()))
        && (work.kinds() == null
            || work.kinds().contains(t.intent.asked.kind)
            || (work.channels() != null && t.channel.contract() != Contract.TRANSACTIONAL));
  }

  boolean claimable(WorkFilter work, ModelTask t) {
    return t.waits() && t.due <= now && serves(work, t) && !paused(t);
  }

  String claim(String owner, WorkFilter work, ModelTask t) {
    if (t.waits() && t.due > now) {
      return t.label + " NOT_DUE " + ago(t.due, now);
    }
    if (!claimable(work, t)) {
      return t.label + (t.waits() && paused(t) ? " PAUSED" : " NOT_CLAIMABLE");
    }
    String unfit =
        unwanted(t)
            ? "PREFERENCE_OFF"
            : t.expired() ? "TTL_EXPIRED" : t.keyExpired() ? "KEY_EXPIRED" : null;
    if (unfit != null) {
      t.settle(unfit, NONE);
      return t.label + " SETTLED " + t.state;
    }
    return limits.take(t) ? t.claim(owner) + " to " + address(t) : t.label + " PAUSED";
  }

  KindDefinition kind(ModelTask t) {
    return Objects.requireNonNull(kinds.get(t.intent.asked.kind));
  }

  private boolean unwanted(ModelTask t) {
    Asked a = t.intent.asked;
    return routed(kind(t)) && !wants(a.tenant, String.valueOf(a.subject), t.channel.name());
  }

  private @Nullable String address(ModelTask t) {
    Asked a = t.intent.asked;
    Preference p = preferences.get(a.tenant + "|" + a.subject + "|" + t.channel.name());
    return routed(kind(t)) && p != null ? p.address() : null;
  }

  /** The sweep; answers with what waits again. */
  List<String> reclaim(String queue) {
    List<ModelTask> over =
        tasks().stream()
            .filter(t -> t.queue.equals(queue))
            .filter(
                t -> t.state == TaskState.CLAIMED ? t.leaseUntil <= now : t.waits() && t.expired())
            .toList();
    for (ModelTask t : over) {
      String seen =
          t.state == TaskState.CLAIMED
              ? "LEASE_EXPIRED"
              : unwanted(t) ? "PREFERENCE_OFF" : "TTL_EXPIRED";
      t.settle(seen, NONE);
    }
    return over.stream()
        .filter(ModelTask::waits)
        .map(t -> t.label + " " + ago(t.due, now))
        .toList();
  }

  // Operators

  /** The accepted requests that a source and id mean. */
  List<Intent> named(String name) {
    return intents.values().stream()
        .filter(
            i ->
                i.key.equals(name)
                    || i.sources.stream().anyMatch(source -> name.equals(source + "|" + i.asked.id))
                    || enqueued.values().stream()
                        .anyMatch(a -> a.isNamed(name) && key(a).equals(i.key) && a.same(i.asked)))
        .toList();
  }

  /** The numbers of the enqueued requests with a source and id that repeat none of them. */
  List<Long> undecided(String name) {
    List<String> known = named(name).stream().map(i -> i.key).toList();
    return enqueued.keySet().stream()
        .filter(n -> enqueued.get(n).isNamed(name) && !known.contains(key(enqueued.get(n))))
        .toList();
  }

  List<String> cancel(String name, boolean unstartedOnly) {
    List<String> answers = new ArrayList<>();
    if (!undecided(name).isEmpty()) {
      answers.add("CANCELLED_UNSTARTED");
    } else if (named(name).isEmpty()) {
      answers.add("NOT_FOUND");
    }
    named(name)
        .forEach(i -> i.tasks.forEach(t -> answers.add(t.label + " " + t.cancel(unstartedOnly))));
    enqueued.values().removeIf(a -> a.isNamed(name));
    return answers;
  }

  String resolve(ModelTask t, String resolution) {
    if (!t.parked()) {
      return "NOT_PARKED";
    }
    t.settle("MANUAL_" + resolution, NONE);
    return t.state.name();
  }

  /** Forgets what ended before the window and an hour, if nobody has asked again since. */
  String retire() {
    long before = now - WINDOW_TICKS - HOUR_TICKS;
    List<Intent> old =
        intents.values().stream()
            .filter(i -> i.acceptedAt <= before && i.lastIssued <= before)
            .filter(i -> i.tasks.stream().allMatch(ModelTask::ended))
            .toList();
    intents.values().removeAll(old);
    int tasks = old.stream().mapToInt(i -> i.tasks.size()).sum();
    return old.size() + " intents, " + tasks + " tasks";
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
      i.tasks.forEach(t -> lines.addAll(t.lines()));
    }
    budgets.addLines(lines);
    limits.addLines(lines);
    preferences.forEach(
        (key, p) ->
            lines.add(
                "preference %s %s %s %d".formatted(key, p.enabled(), p.address(), p.version())));
    enqueued.forEach((number, a) -> lines.add("enqueued " + number + " " + ago(a.due, now)));
    schedules.values().forEach(s -> lines.add(s.line()));
    pauses.forEach(p -> lines.add("pause " + p));
    lines.sort(null);
    return lines;
  }
}
