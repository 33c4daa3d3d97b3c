package io.escapement.dispatcher;

import static io.escapement.dispatcher.DispatcherFixture.LEASE;
import static io.escapement.dispatcher.DispatcherFixture.sized;
import static io.escapement.ledger.Requests.request;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escapement.api.EffectHandler;
import io.escapement.api.HandlerResult;
import io.escapement.api.Task;
import io.escapement.ledger.KindDefinition;
import io.escapement.ledger.KindDefinition.Exhaustion;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** One task kills every process that runs it, and a supervisor starts the next. */
@Tag("long")
class PoisonTaskCrashTest {

  private static final int NEIGHBOURS = 10;

  @TempDir Path directory;
  private int started;

  static final class Deadly implements EffectHandler {
    @Override
    public String kind() {
      return "work";
    }

    @Override
    public HandlerResult handle(Task task) throws InterruptedException {
      boolean poison = task.eventId().equals("poison");
      // The work of the neighbours lasts longer than the poison needs.
      Thread.sleep(poison ? 100 : 300);
      if (poison) {
        Runtime.getRuntime().halt(137);
      }
      return HandlerResult.done(task.data());
    }
  }

  @ParameterizedTest(name = "{0} attempts, {1} dispatchers")
  @CsvSource({"3, 1", "2, 2"})
  void onlyTheTaskThatKillsItsProcessIsQuarantined(int attempts, int dispatchers) throws Exception {
    try (DispatcherFixture fixture = new DispatcherFixture(directory)) {
      fixture.operator.defineKind(
          KindDefinition.local("work")
              .withLease(LEASE)
              .withMaxAttempts(attempts)
              .withExhaustion(Exhaustion.QUARANTINED),
          "test");
      fixture.submit(1 + NEIGHBOURS, i -> request(i == 0 ? "poison" : "n" + i).tenant("t" + i));
      DispatcherProcess first = start(fixture);
      first.jvm().awaitExit();
      assertThat(fixture.db.number("select count(*) from escapement.in_flight"))
          .as("the control: the crash has hit neighbours")
          .isGreaterThan(1);
      // These have a single try, so no crash may hit them.
      fixture.submit(NEIGHBOURS, i -> request("fresh" + i).maxAttempts(1));
      expireLeasesOf(fixture, first);

      List<DispatcherProcess> alive = new ArrayList<>();
      await()
          .until(
              () -> {
                for (DispatcherProcess process : List.copyOf(alive)) {
                  if (!process.jvm().isAlive()) {
                    alive.remove(process);
                    expireLeasesOf(fixture, process);
                  }
                }
                if (fixture.db.number(
                        "select count(*) from escapement.task where state < 'QUARANTINED'")
                    == 0) {
                  return true;
                }
                while (alive.size() < dispatchers) {
                  alive.add(start(fixture));
                }
                return false;
              });

      assertThat(
              fixture.db.column("select event_id from escapement.requests where state <> 'DONE'"))
          .containsExactly("poison");
      assertThat(fixture.db.column("select attempt from escapement.quarantine"))
          .containsExactly(String.valueOf(attempts));
    }
  }

  private DispatcherProcess start(DispatcherFixture fixture) {
    return fixture.startProcess(
        "p" + ++started, sized(fixture.config(), 1_000, 64, 16), Deadly.class);
  }

  /** Saves the wait for the leases' end, and for the next dispatcher to notice it. */
  private static void expireLeasesOf(DispatcherFixture fixture, DispatcherProcess dead) {
    String sessions =
        "select count(*) from pg_stat_activity where datname = current_database()"
            + " and application_name = '%s'".formatted(dead.jvm().name());
    await().until(() -> fixture.db.number(sessions) == 0);
    fixture.db.execute(
        "update escapement.task set lease_until = now() where lease_owner like '%d@%%'"
            .formatted(dead.jvm().pid()));
    fixture.db.execute(
        "select escapement.reclaim('default', array(select generate_series(0, 255)), 100)");
  }
}
