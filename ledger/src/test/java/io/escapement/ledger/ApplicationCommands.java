package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escapement.ledger.LedgerModel.Asked;
import io.escapement.ledger.LedgerModel.Undecided;
import io.escapement.ledger.ModelOwners.Application;
import io.escapement.ledger.admission.Decision;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.outbox.OutboxEvent;
import io.escapement.ledger.outbox.OutboxRow;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SplittableRandom;

/** What applications ask of a {@link LedgerDuo} in SQL, and how ingest decides it. */
final class ApplicationCommands {
  private final LedgerDuo duo;
  private final LedgerModel model;
  private final OwnerSession sql;
  private final WorkCommands work;
  private final OperatorCommands operators;

  ApplicationCommands(LedgerDuo duo, WorkCommands work, OperatorCommands operators) {
    this.duo = duo;
    this.model = duo.model;
    this.sql = duo.rows.application;
    this.work = work;
    this.operators = operators;
  }

  void apply(SplittableRandom random) {
    List<Asked> known = new ArrayList<>(model.enqueuedRequests());
    if (known.isEmpty() || random.nextBoolean()) {
      model.intents.values().forEach(intent -> known.add(intent.asked));
    }
    Asked old = known.isEmpty() ? work.asked(random, known) : LedgerDuo.pick(random, known);
    long due = model.now + random.nextInt(4);
    switch (random.nextInt(15)) {
      case 0, 1, 2 -> enqueue(work.asked(random, known), due);
      case 3, 4 -> enqueue(old, due);
      case 5, 6 -> operators.cancel(old.source() + "|" + old.id(), false);
      case 7, 8 -> reschedule(old, due);
      case 9 -> timeOut();
      case 10, 11 -> findOrCancel(old, random.nextBoolean());
      case 12 -> decideOnce();

      default -> decide(1 + random.nextInt(4));
    }
  }

  void enqueue(Asked like, long due) {
    Asked a = like.at(model.now, model.moment, due);
    duo.say("enqueue " + a);
    String call =
        "select enqueue('%s', '%s', '%s', '%s', '%s', '%s', nullif('%s', 'null'), null, %s)"
            .formatted(
                a.source(),
                a.id(),
                a.kind(),
                a.value(),
                a.tenant(),
                duo.at(duo.rows.clock(), a.due()),
                a.subject(),
                a.maxAttempts());
    Application caller = model.owners.withSource(a.source());
    if (model.kinds.containsKey(a.kind())
        && a.bytes() <= LedgerModel.MAX_VALUE_BYTES
        && model.owners.rights(caller, a.kind()).enqueue()) {
      sql.run(LedgerDuo.as(caller, call));
      model.enqueue(sql.number("select lastval()"), a);
    } else {
      assertThatThrownBy(() -> sql.run(LedgerDuo.as(caller, call)))
          .hasMessageFindingMatch("type: |data: ");
    }
  }

  /** Cancels a request that was just enqueued. Kafka may bring it again before it is decided. */
  void cancelEarly(Asked a, SplittableRandom random) {
    operators.cancel(a.name(), false);
    if (random.nextBoolean()) {
      duo.compareRows();
      work.admit(List.of(a.at(model.now, model.moment, a.due())));
    }
  }

  /** As {@code Tasks} does, which knows neither notifications nor the kinds of others. */
  void findOrCancel(Asked a, boolean cancels) {
    Application caller = model.owners.withSource(a.source());
    if (!model.kinds.containsKey(a.kind())
        || model.isRouted(a)
        || !model.owners.rights(caller, a.kind()).enqueue()) {
      return;
    }
    String arguments = "('%s', '%s', '%s')".formatted(a.source(), a.id(), a.kind());
    duo.say("find " + arguments);
    String state = model.find(a.name(), a.kind());
    duo.agree(
        state,
        duo.answer(
            LedgerDuo.as(
                caller, "select coalesce(min(state), 'NOT_FOUND') from find_task" + arguments)));
    if (cancels && !state.equals("NOT_FOUND") && !model.isLocked(a.name())) {
      duo.say("cancel it");
      model.cancel(a.name(), false);
      duo.agree(
          switch (model.find(a.name(), a.kind())) {
            case "CANCELLED" -> "CANCELLED";
            case "DONE" -> "TOO_LATE";
            case "FAILED" -> "ALREADY_FAILED";
            default -> "REQUESTED";
          },
          duo.answer(LedgerDuo.as(caller, "select cancel_task" + arguments)));
    }
  }

  private void reschedule(Asked a, long due) {
    if (model.isLocked(a.name())) {
      return;
    }
    String name = a.source() + "|" + a.id();
    duo.say("reschedule %s in %d".formatted(name, due - model.now));
    String call =
        "select concat_ws(' ', task_id, result) from reschedule_request('%s', '%s', '%s')"
            .formatted(a.source(), a.id(), duo.at(duo.rows.clock(), due));
    List<ModelTask> tasks = model.tasksOf(name);
    if (tasks.stream()
        .filter(t -> t.pending() || t.parked())
        .map(t -> t.expires)
        .anyMatch(expires -> expires != LedgerModel.NONE && expires <= due)) {
      assertThatThrownBy(() -> sql.run(call)).hasMessageContaining("expires before");
      return;
    }
    List<String> expected = new ArrayList<>();
    tasks.forEach(t -> expected.add(duo.id(t) + " " + t.reschedule(t.attempt, due)));
    List<Undecided> undecided = model.undecided(name);
    List<Undecided> moved = undecided.stream().filter(e -> !e.cancelled).toList();
    moved.forEach(e -> e.asked = e.asked.at(e.asked.issued(), e.asked.moment(), due));
    if (!moved.isEmpty()) {
      expected.add("RESCHEDULED");
    } else if (tasks.isEmpty()) {
      expected.add(undecided.isEmpty() ? "NOT_FOUND" : "NOT_WAITING");
    }
    duo.agreeInAnyOrder(expected, sql.run(call));
  }

  /** The model does nothing, so no row may change. */
  private void timeOut() {
    if (model.locks.open || sql.number("select count(*) from enqueued where not waiting") == 0) {
      return;
    }
    duo.say("decide while a table is locked");
    duo.rows.blocker.run("begin; lock table intent in share mode");
    try {
      assertThatThrownBy(
              () ->
                  sql.run(
                      "select set_config('lock_timeout', '1ms', true); select decide_enqueued(null, false, 10)"))
          .hasMessageContaining("canceling statement");
    } finally {
      duo.rows.blocker.run("rollback");
    }
  }

  /** The ledger chooses the order of tenants; the model follows its receipts. */
  void decide(int limit) {
    duo.say("decide enqueued requests, %d at a time".formatted(limit));
    long before = sql.number("select fold(); select coalesce(max(id), 0) from outbox");
    IngestLedger.Enqueued found = new IngestLedger.Enqueued(0, true, null);
    // A locked request uses up its tenant's turn, so the others may need ingest's next polls.
    int polls = model.locks.request == null ? 1 : model.enqueued.size() + 1;
    for (int poll = 0; poll < polls; poll++) {
      do {
        found = duo.rows.ingest.decideEnqueued(found.snapshot(), false, limit);
      } while (found.more() || duo.rows.ingest.decideEnqueued(null, true, 100).more());
    }
    followReceipts(before);
    // A notification waits for as much room as it needed at its last try.
    if (model.enqueuedRequests().stream().noneMatch(model::isRouted)) {
      model.inBatch(this::assertThatTheRestMustWait);
    }
  }

  private void decideOnce() {
    duo.say("decide one enqueued request");
    long before = sql.number("select coalesce(max(id), 0) from outbox");
    duo.rows.ingest.decideEnqueued(null, false, 1);
    followReceipts(before);
  }

  private void followReceipts(long after) {
    for (String row : sql.run("select events from outbox where id > " + after + " order by id")) {
      model.inBatch(() -> OutboxRow.parse(row).forEach(this::follow));
    }
  }

  private void follow(OutboxEvent event) {
    if (event instanceof OutboxEvent.Receipt receipt) {
      Undecided request = Objects.requireNonNull(model.enqueued.remove(receipt.offset()));
      assertThat(receipt.decision()).isIn(Decision.ACCEPTED, Decision.REPLAY, Decision.CONFLICT);
      duo.agree(model.decide(request), receipt.decision());
      // A change of mode or group may have parted them since.
      Optional<ModelKeys.Key> key = model.keys.keyOf(request.asked, null);
      if (receipt.decision() == Decision.ACCEPTED && key.isPresent()) {
        assertThat(model.before(receipt.offset(), request))
            .as("the requests that %s has passed", request.asked)
            .noneMatch(a -> model.keys.keyOf(a, null).equals(key));
      }
    }
  }

  /**
   * It has no room, or is behind another request of its key or with its id. A replacement that has
   * begun to wait may wait for room for its whole size.
   */
  private void assertThatTheRestMustWait() {
    Set<String> names = new HashSet<>();
    model.enqueued.forEach(
        (number, request) -> {
          Asked a = request.asked;
          if (names.add(a.name())
              && model.before(number, request).isEmpty()
              && !model.keys.replaces(a)
              && !model.isLocked(a.name())
              && (request.retryOf != null || !model.intents.containsKey(model.key(a)))) {
            assertThat(model.decide(request))
                .as("%s is left undecided", a)
                .isIn(Decision.GLOBAL_FULL, Decision.TENANT_FULL);
          }
        });
  }
}
