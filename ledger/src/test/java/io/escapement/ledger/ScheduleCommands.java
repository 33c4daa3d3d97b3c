package io.escapement.ledger;

import static io.escapement.ledger.LedgerDuo.pick;
import static io.escapement.ledger.ModelSchedule.SOURCE;

import io.escapement.ledger.LedgerModel.Asked;
import io.escapement.ledger.ModelSchedule.Definition;
import io.escapement.ledger.ModelSchedule.Missed;
import io.escapement.ledger.ModelSchedule.Recurrence;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.Function;

/**
 * Defines and fires the schedules of a {@link LedgerDuo}.
 *
 * <p>Their clock is ahead of the tick by the time that the script has taken. That must be less than
 * the minute after which an occurrence counts as missed.
 */
final class ScheduleCommands implements FeatureCommands {

  /** One for each tenant. In a shared key, the order of their turns would matter. */
  private static final List<String> NAMES = List.of("y", "z", "x");

  private static final List<Recurrence> RECURRENCES =
      List.of(
          new Recurrence("p_every => '10 minutes'", 1, 0),
          new Recurrence("p_cron => '*/20 * * * *'", 2, 0),
          new Recurrence("p_every => '30 minutes', p_anchor => '2100-01-01 00:10Z'", 3, 1),
          new Recurrence("p_cron => '0 * * * *', p_zone => 'Asia/Kolkata'", 6, 3));

  private final LedgerDuo duo;
  private final Map<String, ModelSchedule> schedules;
  private final OwnerSession sql;
  private final ApplicationCommands applications;
  private final OperatorCommands operators;

  ScheduleCommands(LedgerDuo duo, ApplicationCommands applications, OperatorCommands operators) {
    this.operators = operators;
    this.duo = duo;
    this.schedules = duo.model.schedules;
    this.sql = duo.rows.application;
    this.applications = applications;
  }

  @Override
  public void begin() {
    sql.run(
        "update ledger set clock_ahead = timestamptz '%s' - clock_timestamp()"
            .formatted(ModelSchedule.START));
    define("x", new Definition("local", "a", "u", RECURRENCES.get(0), false, Missed.LATEST));
    define("y", new Definition("push", "acme", null, RECURRENCES.get(1), true, Missed.NONE));
  }

  @Override
  public void apply(SplittableRandom random) {
    String name = pick(random, NAMES);
    if (name.equals(duo.model.locks.schedule)) {
      fire(1);
      return;
    }
    switch (random.nextInt(18)) {
      case 0, 1, 2 -> define(name, definition(random, name));
      case 3 -> change("pause", name, ModelSchedule::pause);
      case 4, 5 -> change("resume", name, ModelSchedule::resume);
      case 6 -> run(name);
      case 7 -> {
        change("delete", name, schedule -> "DELETED");
        schedules.remove(name);
      }
      case 8, 9 -> {
        duo.some(random, 2, t -> t.pending() && t.intent.schedule != null)
            .forEach(operators::quarantine);
        duo.pass(1);
        fire(3);
      }
      case 10 -> forbidAnOverlap(name, random);
      default -> {
        if (random.nextBoolean()) {
          duo.pass(1);
        }
        fire(1 + random.nextInt(3));
        if (random.nextBoolean()) {
          applications.decide(1 + random.nextInt(4));
        }
      }
    }
  }

  /** Two runs wait when the schedule is changed to SKIP. */
  private void forbidAnOverlap(String name, SplittableRandom random) {
    Definition d = definition(random, name);
    for (boolean overlaps : List.of(true, true, false)) {
      define(
          name,
          new Definition(d.kind(), d.tenant(), d.subject(), d.recurrence(), overlaps, d.missed()));
      run(name);
      applications.decide(4);
      duo.compareRows();
    }
  }

  private Definition definition(SplittableRandom random, String name) {
    if (schedules.containsKey(name) && random.nextInt(4) == 0) {
      return schedules.get(name).definition();
    }
    List<String> kinds = new ArrayList<>(List.of("local", "local-kept", "push", "note"));
    kinds.addAll(duo.model.owners.kinds());
    String kind = pick(random, kinds);
    return new Definition(
        kind,
        LedgerDuo.TENANTS.get(NAMES.indexOf(name)),
        kind.equals("note") || random.nextBoolean() ? "u" : null,
        pick(random, RECURRENCES),
        random.nextInt(3) == 0,
        pick(random, List.of(Missed.values())));
  }

  private void define(String name, Definition d) {
    duo.say("schedule %s as %s".formatted(name, d));
    ModelSchedule old = schedules.putIfAbsent(name, new ModelSchedule(duo.model, name, d));
    duo.agree(
        old == null ? "CREATED" : old.redefine(d),
        duo.answer(
            """
            select define_schedule('%s', '%s', '%s', p_tenant => '%s',
              p_subject => nullif('%s', 'null'), %s, p_overlap => '%s', p_missed => '%s')
            """
                .formatted(
                    SOURCE,
                    name,
                    d.kind(),
                    d.tenant(),
                    d.subject(),
                    d.recurrence().arguments(),
                    d.overlaps() ? "ALLOW" : "SKIP",
                    d.missed())));
  }

  private void change(String verb, String name, Function<ModelSchedule, String> expected) {
    duo.say("%s the schedule %s".formatted(verb, name));
    String got = duo.answer("select %s_schedule('%s', '%s')".formatted(verb, SOURCE, name));
    duo.agree(Optional.ofNullable(schedules.get(name)).map(expected).orElse("NOT_FOUND"), got);
  }

  /** The id has the microsecond of the run, so the model takes the ledger's. */
  private void run(String name) {
    change(
        "run",
        name,
        schedule -> {
          Optional<Asked> request =
              schedule.run(
                  duo.answer("select (select event_id from enqueued order by id desc limit 1)"));
          request.ifPresent(asked -> enqueue(name, asked));
          return request.isPresent() ? "ENQUEUED" : "SKIPPED";
        });
  }

  private void fire(int limit) {
    duo.say("fire schedules, %d at a time".formatted(limit));
    // One that waits for its predecessor would be looked at again within seconds.
    sql.run(
        "update schedule set wake_at = next_at + '1 us' where next_at < wake_at and name <> '%s'"
            .formatted(duo.model.locks.schedule));
    long fired = 0;
    String[] answer;
    do {
      answer =
          duo.answer(
                  "select concat(fired, ' ', wait_micros = 0) from fire_schedules(" + limit + ")")
              .split(" ", -1);
      fired += Long.parseLong(answer[0]);
    } while (answer[1].equals("t"));
    long expected = 0;
    for (String name : schedules.keySet()) {
      ModelSchedule schedule = schedules.get(name);
      // The second look may skip or drop what has become first.
      for (Optional<Asked> next = schedule.fire(); next.isPresent(); next = schedule.fire()) {
        enqueue(name, next.get());
        expected++;
      }
    }
    duo.agree(expected, fired);
  }

  /** The ledger chooses the numbers of requests; 0 if it has no such request. */
  private void enqueue(String name, Asked request) {
    long number =
        sql.number(
            "select coalesce(max(id), 0) from enqueued where event_id = '" + request.id() + "'");
    duo.model.enqueue(number, request).schedule = name;
  }
}
