package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escapement.ledger.LedgerModel.Asked;
import io.escapement.ledger.ModelCoverage.Case;
import io.escapement.ledger.ModelOwners.Application;
import io.escapement.ledger.admission.Admission;
import io.escapement.ledger.admission.AdmissionBatch;
import io.escapement.ledger.admission.PositionAdvance;
import io.escapement.ledger.admission.Submission;
import io.escapement.ledger.dispatch.ClaimAnswer;
import io.escapement.ledger.dispatch.Horizon;
import io.escapement.ledger.dispatch.LeaseKey;
import io.escapement.ledger.dispatch.Observation;
import io.escapement.ledger.dispatch.ObserveAnswer;
import io.escapement.ledger.dispatch.RenewAnswer;
import io.escapement.ledger.dispatch.WorkFilter;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/** What producers, ingest and dispatchers ask of a {@link LedgerDuo}; and time. */
final class WorkCommands {

  private static final List<Integer> ALL_SLOTS = IntStream.range(0, 256).boxed().toList();
  private static final byte[] EFFECT = "effect".getBytes(StandardCharsets.UTF_8);

  /** What an idempotency key stands for. A retry gets a new one only after a rejection. */
  private record Call(LedgerModel.Intent request, String channel, long rejections) {}

  private final LedgerDuo duo;
  private final Map<Call, String> idempotencyKeys = new HashMap<>();

  WorkCommands(LedgerDuo duo) {
    this.duo = duo;
  }

  // Admission

  void admit(SplittableRandom random) {
    List<Asked> batch = new ArrayList<>();
    for (int n = 1 + random.nextInt(5); n > 0; n--) {
      batch.add(asked(random, batch));
    }
    admit(batch);
  }

  void admit(List<Asked> batch) {
    duo.say("admit %s".formatted(batch));
    Instant clock = duo.rows.clock();
    PartitionKey partition = new PartitionKey("requests", UUID.randomUUID(), 0);
    Admission admission =
        duo.rows.ingest.admit(
            new AdmissionBatch(
                List.of(new PositionAdvance(partition, null, batch.size())),
                batch.stream().<Submission>map(a -> request(clock, a)).toList()));
    List<String> expected = new ArrayList<>();
    duo.model.inBatch(() -> batch.forEach(a -> expected.add(duo.model.admit(a).name())));
    duo.agree(
        expected,
        ((Admission.Decided) admission)
            .decisions().stream().map(d -> d.decision().name()).toList());
  }

  Asked asked(SplittableRandom random, List<Asked> batch) {
    long issued =
        duo.model.now - new int[] {0, 0, 0, 0, 0, 0, 1, 5, 11, 12, -1}[random.nextInt(11)];
    if (random.nextInt(4) == 0 && !duo.model.intents.isEmpty()) {
      Asked known = LedgerDuo.pick(random, List.copyOf(duo.model.intents.values())).asked;
      return new Asked(
          known.source(),
          known.id(),
          known.tenant(),
          known.kind(),
          known.subject(),
          random.nextInt(4) == 0 ? "another" : known.value(),
          issued,
          duo.model.moment,
          LedgerModel.NONE,
          LedgerModel.NONE,
          null);
    }
    if (random.nextInt(8) == 0 && !batch.isEmpty()) {
      return batch.get(0);
    }
    boolean strange = random.nextInt(40) == 0;
    // the last two go by preference
    KindDefinition kind =
        random.nextInt(4) == 0
            ? LedgerDuo.KINDS.get(LedgerDuo.KINDS.size() - 1 - random.nextInt(2))
            : LedgerDuo.pick(random, LedgerDuo.KINDS);
    boolean routed = kind.routing() == KindDefinition.Routing.PREFERENCE;
    boolean keyed = duo.model.keys.modes.containsKey(kind.name()) && random.nextInt(4) > 0;
    return new Asked(
        strange && random.nextBoolean() ? "escapement:a/u" : "/s" + random.nextInt(2),
        "n" + random.nextInt(20),
        LedgerDuo.pick(random, LedgerDuo.TENANTS),
        strange ? "undefined" : kind.name(),
        (routed || keyed) == strange ? null : LedgerDuo.SUBJECTS.get(random.nextInt(5) / 4),
        LedgerDuo.pick(
            random, List.of("v", "three", "\u20ac\u20ac", "x".repeat(20), "x".repeat(25))),
        issued,
        duo.model.moment,
        random.nextInt(3) > 0
            ? LedgerModel.NONE
            : duo.model.now + new int[] {-1, 0, 1, 3, 8}[random.nextInt(5)],
        random.nextInt(4) > 0
            ? LedgerModel.NONE
            : duo.model.now + new int[] {0, 1, 2, 4, 9}[random.nextInt(5)],
        random.nextInt(3) > 0 ? null : (Integer) (1 + random.nextInt(3)));
  }

  private Submission.Request request(Instant clock, Asked a) {
    return Requests.request(a.id())
        .namespace(a.source())
        .tenant(a.tenant())
        .kind(a.kind())
        .subject(a.subject())
        .value(a.value())
        .issuedAt(Objects.requireNonNull(duo.at(clock, a.issued())))
        .dueAt(duo.at(clock, a.due()))
        .expiresAt(duo.at(clock, a.expires()))
        .maxAttempts(a.maxAttempts())
        .build();
  }

  // Claims

  void claim(SplittableRandom random) {
    claim(duo.some(random, 1 + random.nextInt(4), ModelTask::pending), random);
  }

  void claim(List<ModelTask> wanted, SplittableRandom random) {
    claim(null, wanted, random);
  }

  void claim(@Nullable Application worker, List<ModelTask> wanted, SplittableRandom random) {
    String owner = owner(worker);
    WorkFilter work = work(random);
    duo.say("claim %s of %s as %s".formatted(labels(wanted), work, owner));
    List<ClaimAnswer> got =
        duo.rows
            .dispatcher(worker)
            .claims()
            .claim(owner, work, wanted.stream().map(duo::id).toList(), Integer.MAX_VALUE);
    duo.agree(
        duo.model.claims.claim(worker, owner, work, wanted),
        got.stream().map(this::words).toList());
    checkIdempotencyKeys(wanted, got);
  }

  void checkIdempotencyKeys(List<ModelTask> tasks, List<ClaimAnswer> answers) {
    for (ClaimAnswer answer : answers) {
      if (answer instanceof ClaimAnswer.Claimed claimed) {
        ModelTask t =
            tasks.stream().filter(one -> duo.id(one) == answer.task()).findAny().orElseThrow();
        List<ModelTask> failed = t.intent.retried;
        Call call =
            new Call(
                t.intent, t.channel.name(), failed.stream().filter(ModelTask::wasRejected).count());
        String key = claimed.lease().idempotencyKey();
        if (!failed.isEmpty() && failed.getLast().started) {
          duo.model.coverage.reach(
              failed.getLast().wasRejected() ? Case.RETRY_GOT_A_NEW_KEY : Case.RETRY_KEPT_ITS_KEY);
        }
        assertThat(key)
            .as("the key of %s", t)
            .isEqualTo(idempotencyKeys.computeIfAbsent(call, c -> key));
        assertThat(idempotencyKeys.values()).as("keys after that of %s", t).doesNotHaveDuplicates();
      }
    }
  }

  /** Unique, because rows are read between any two claims. */
  String owner(@Nullable Application worker) {
    return (worker == null ? "w" : worker.word()) + duo.model.moment;
  }

  void advance(int limit) {
    duo.say("advance keys, %d at a time".formatted(limit));
    duo.agreeInAnyOrder(
        labels(duo.model.keys.advance()),
        duo.rows.advanceKeys(limit).stream().map(duo::label).toList());
  }

  String words(ClaimAnswer answer) {
    String label = duo.label(answer.task());
    return switch (answer) {
      case ClaimAnswer.Claimed c ->
          label
              + " CLAIMED "
              + c.lease().attempt()
              + " "
              + c.lease().action()
              + " "
              + c.lease().uncertain()
              + " "
              + c.lease().triesLeft()
              + " to "
              + c.lease().address();
      case ClaimAnswer.NotDue n -> label + " NOT_DUE " + duo.fromNow(n.dueAt());
      case ClaimAnswer.Paused p -> label + " PAUSED";
      case ClaimAnswer.Limited l -> label + " LIMITED";
      case ClaimAnswer.NotRun s -> label + " SETTLED " + s.state();
      case ClaimAnswer.NotClaimable n -> label + " NOT_CLAIMABLE";
      case ClaimAnswer.NotVisible n -> label + " NOT_CLAIMABLE";
      case ClaimAnswer.Suspect s -> label + " SUSPECT";
    };
  }

  static WorkFilter work(SplittableRandom random) {
    return switch (random.nextInt(7)) {
      case 0 -> new WorkFilter(Set.of("local", "push", "mail-kept", "note"), null);
      case 1 -> new WorkFilter(null, Set.of("local", "mail", "pay"));
      case 2 -> new WorkFilter(Set.of("local"), Set.of("local", "mail", "push"));
      default -> WorkFilter.ANY;
    };
  }

  void renew(SplittableRandom random) {
    List<LedgerDuo.Held> held =
        duo.held(
            random, duo.some(random, 1 + random.nextInt(3), t -> t.state == TaskState.CLAIMED));
    duo.say("renew %s".formatted(held));
    List<RenewAnswer> got =
        duo.rows
            .dispatcher
            .attempts()
            .renew(held.stream().map(h -> new LeaseKey(duo.id(h.task()), h.attempt())).toList());
    duo.agree(
        held.stream().map(h -> h.task().renew(h.attempt())).toList(),
        got.stream()
            .map(
                a ->
                    duo.label(a.task())
                        + switch (a) {
                          case RenewAnswer.Renewed r -> " RENEWED";
                          case RenewAnswer.CancelRequested c -> " CANCEL_REQUESTED";
                          case RenewAnswer.Busy b -> " BUSY";
                          case RenewAnswer.Lost l -> " LOST";
                        })
            .toList());
  }

  void reclaim(SplittableRandom random) {
    String queue = LedgerDuo.pick(random, LedgerDuo.QUEUES);
    duo.say("reclaim in %s".formatted(queue));
    List<Horizon.Entry> got =
        duo.rows
            .dispatcher
            .discovery()
            .reclaim(queue, ALL_SLOTS, 100, OffsetDateTime.MIN)
            .waiting();
    duo.agreeInAnyOrder(
        duo.model.claims.reclaim(queue),
        got.stream().map(e -> duo.label(e.task()) + " " + duo.fromNow(e.wakeAt())).toList());
  }

  void horizon(SplittableRandom random) {
    if (duo.rows.isReleased) {
      return;
    }
    String queue = LedgerDuo.pick(random, LedgerDuo.QUEUES);
    WorkFilter work = work(random);
    long until = duo.model.now + random.nextInt(8);
    duo.say("horizon of %s in %s until %d".formatted(work, queue, until - duo.model.now));
    Instant clock = duo.rows.clock();
    Horizon got =
        duo.rows
            .dispatcher
            .discovery()
            .horizon(
                queue,
                ALL_SLOTS,
                work,
                Instant.EPOCH,
                Objects.requireNonNull(duo.at(clock, until)),
                10_000);
    List<String> expected = new ArrayList<>();
    for (ModelTask t : duo.model.tasks()) {
      if (t.queue.equals(queue) && t.state == TaskState.CLAIMED && t.leaseUntil <= until) {
        expected.add(t.label + " true " + LedgerModel.ago(t.leaseUntil, duo.model.now));
      } else if (t.queue.equals(queue)
          && t.waits()
          && t.due <= until
          && ModelClaims.serves(work, t)
          && !duo.model.claims.paused(t)) {
        expected.add(t.label + " false " + LedgerModel.ago(t.due, duo.model.now));
      }
    }
    duo.agreeInAnyOrder(
        expected,
        got.entries().stream()
            .map(e -> duo.label(e.task()) + " " + e.claimed() + " " + duo.fromNow(e.wakeAt()))
            .toList());
  }

  // Observations

  void observe(SplittableRandom random) {
    List<LedgerDuo.Held> held =
        duo.held(
            random, duo.some(random, 1 + random.nextInt(6), t -> t.state == TaskState.CLAIMED));
    List<Observation> seen = new ArrayList<>();
    boolean refused = false;
    for (LedgerDuo.Held h : held) {
      ModelTask t = h.task();
      Observation.Seen word = LedgerDuo.pick(random, List.of(Observation.Seen.values()));
      boolean mine = t.state == TaskState.CLAIMED && t.attempt == h.attempt();
      while (mine && !ModelTask.fits(t.action, word.name()) && random.nextInt(500) > 0) {
        word = LedgerDuo.pick(random, List.of(Observation.Seen.values()));
      }
      refused |= mine && !ModelTask.fits(t.action, word.name());
      seen.add(
          switch (word) {
            case COMPLETED -> Observation.completed(duo.id(t), h.attempt(), EFFECT);
            case RELEASED ->
                random.nextInt(3) == 0
                    ? Observation.postponed(
                        duo.id(t), h.attempt(), "later", LedgerDuo.ticks(random.nextInt(8)))
                    : Observation.released(duo.id(t), h.attempt());
            case REFUSED ->
                Observation.refused(
                    duo.id(t),
                    h.attempt(),
                    "no",
                    random.nextInt(3) == 0 ? LedgerDuo.ticks(random.nextInt(8)) : null);
            default -> Observation.of(duo.id(t), h.attempt(), word, "seen");
          });
    }
    observe(held, seen, refused);
  }

  /** The handlers and calls of those that run fail for good. */
  void fail(List<ModelTask> tasks) {
    List<ModelTask> running =
        tasks.stream().filter(t -> t.action.equals("RUN") || t.action.equals("SEND")).toList();
    observe(
        running.stream().map(t -> new LedgerDuo.Held(t, t.attempt)).toList(),
        running.stream()
            .map(
                t ->
                    Observation.of(
                        duo.id(t),
                        t.attempt,
                        t.action.equals("RUN")
                            ? Observation.Seen.POISONED
                            : Observation.Seen.REJECTED,
                        "seen"))
            .toList(),
        false);
  }

  private void observe(List<LedgerDuo.Held> held, List<Observation> seen, boolean refused) {
    duo.say(
        "observe %s of %s"
            .formatted(
                seen.stream().map(o -> o.seen() + (o.retryAfter() == null ? "" : "+")).toList(),
                held));
    if (refused) {
      assertThatThrownBy(() -> duo.rows.dispatcher.attempts().observe(seen))
          .isInstanceOf(LedgerException.class);
      return;
    }
    List<ObserveAnswer> got = duo.rows.dispatcher.attempts().observe(seen);
    List<String> expected = new ArrayList<>();
    for (int i = 0; i < held.size(); i++) {
      Observation o = seen.get(i);
      Duration wait = o.retryAfter();
      expected.add(
          held.get(i)
              .task()
              .observe(
                  o.attempt(),
                  o.seen().name(),
                  wait == null ? LedgerModel.NONE : LedgerModel.ticks(wait)));
    }
    duo.agree(expected, got.stream().map(this::words).toList());
  }

  private String words(ObserveAnswer answer) {
    String label = duo.label(answer.task());
    return switch (answer) {
      case ObserveAnswer.Applied a ->
          label + " APPLIED " + a.state() + " " + duo.fromNow(a.dueAt());
      case ObserveAnswer.Late l -> label + " LATE " + l.state() + " " + duo.fromNow(l.dueAt());
      case ObserveAnswer.Busy b -> label + " BUSY";
      case ObserveAnswer.Repeated r -> label + " REPEATED " + r.state() + " " + r.outcome();
      case ObserveAnswer.NoSuchAttempt n -> label + " NO_SUCH_ATTEMPT";
    };
  }

  // Time

  /** A little, long, or exactly until something is due, over or expired. */
  void pass(SplittableRandom random) {
    long ticks =
        switch (random.nextInt(20)) {
          case 0 -> 20;
          case 1, 2, 3 -> 1 + random.nextInt(4);
          default ->
              duo.model.tasks().stream()
                  .flatMap(t -> List.of(t.due, t.leaseUntil, t.expires).stream())
                  .mapToLong(at -> at - duo.model.now)
                  .filter(in -> in > 0 && in < 100)
                  .min()
                  .orElse(1);
        };
    duo.pass(ticks);
  }

  private static List<String> labels(List<ModelTask> tasks) {
    return tasks.stream().map(t -> t.label).toList();
  }
}
