package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escapement.ledger.application.ListCalls;
import io.escapement.ledger.application.ListCalls.OwnFilter;
import io.escapement.ledger.application.ListCalls.OwnPage;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares an application's lists, page by page, with {@code find_task} for each of its ids. */
@Tag("long")
class OwnTasksPostgresTest {

  private static final long SEED = Long.getLong("ledger.seed", new Random().nextLong());
  private static final List<String> KINDS = List.of("work", "Work", "work.step", "call");
  private static final List<String> STATES =
      List.of("SCHEDULED", "RUNNING", "UNKNOWN", "QUARANTINED", "DONE", "FAILED", "CANCELLED");

  /** Tasks of each state, followers, retried and replaced ids, and kinds whose ids interleave. */
  private static final String FILL =
      """
      select define_channel('fax', 'OPAQUE', '1 second');
      select define_kind(k, p_channels => c::text[], p_backoff_base => '1 hour', p_backoff_cap => '1 hour',
        p_lease => '10 min', p_timeout => '10 min', p_exhaustion => e)
      from (values ('work', '{local}', 'QUARANTINED'), ('Work', '{local}', 'FAILED'),
                   ('work.step', '{local}', 'QUARANTINED'), ('call', '{fax}', 'QUARANTINED')) v(k, c, e);
      select set_key_mode('work.step', 'ORDERED');
      create table public.given as
      select n, kind, kind || '/' || ('{"",a-,É_}'::text[])[n / 7 % 3 + 1] || n as id, 't' || n % 3 as tenant,
             case when n % 5 > 0 then 's' || n % 5 / 4 end as subject
      from generate_series(1, 400) n, lateral (select ('{work,Work,work.step,call}'::text[])[n % 4 + 1]) k(kind);
      select submit('/shop', id, tenant, kind, '{}', subject) from public.given where n <= 360;
      select submit('/other', id, tenant, kind, '{}', subject) from public.given where n % 11 = 0;
      select advance_keys(1000);
      select count(*) from claim_tasks('w', array(select id from task where id % 7 > 1));
      select observe(array[id], array[attempt],
        array[case action when 'RUN' then ('{COMPLETED,FAILED,POISONED}'::text[])[id % 5 + 1]
                          else ('{ACCEPTED,TIMEOUT,REJECTED}'::text[])[id % 5 + 1] end])
      from task where state = 'CLAIMED' and id % 5 < 3;
      select fold();
      select observe(array[id], array[attempt], '{POISONED}') from task
      where state = 'CLAIMED' and action = 'RUN' and id % 3 = 0;
      select retry(id, attempt) from task where state = 'FAILED' and id % 4 = 0;
      select cancel_task('/shop', id, kind) from public.given where n % 13 = 0;
      select internal_replace_task('/shop', id, kind, '{}', tenant, 's1', null, null, null, null, null, null, '{}')
      from public.given where n % 9 = 0;
      select decide_enqueued(null, false, 25);
      select enqueue('/shop', id, kind, '{}', tenant, null, subject) from public.given where n > 360 and n % 9 > 0""";

  private record Found(
      String id, String kind, String state, String tenant, @Nullable String subject) {}

  private static TestLedger db;
  private static Connection connection;
  private static List<Found> all;

  @BeforeAll
  static void fill() throws SQLException {
    // Most databases have such a collation; the embedded server's default is C.
    db = TestLedger.createWithCollation("en-US");
    try (OwnerSession sql = new OwnerSession(db)) {
      sql.run(FILL);
    }
    connection = db.connection();
    all =
        Sql.list(
            connection,
            Found.class,
            """
            select g.id, f.kind, f.state, f.tenant, f.subject
            from public.given g, escapement.find_task('/shop', g.id, g.kind) f order by g.kind, g.id""");
  }

  @AfterAll
  static void drop() throws SQLException {
    connection.close();
    db.drop();
  }

  @Test
  void eachStateHasExactlyItsTasks() throws SQLException {
    assertThat(compare(new OwnFilter("/shop", null, null, null, null), 1_000)).isEqualTo(400);
    for (String state : STATES) {
      for (int limit : List.of(1, 100)) {
        assertThat(compare(new OwnFilter("/shop", null, List.of(state), null, null), limit))
            .as(state)
            .isPositive();
      }
    }
  }

  @Test
  void filtersCombineInAnyWay() throws SQLException {
    System.out.println("-Dledger.seed=" + SEED);
    Random random = new Random(SEED);
    int found = 0;
    for (int i = 0; i < 80; i++) {
      Found model = all.get(random.nextInt(all.size()));
      OwnFilter filter =
          new OwnFilter(
              "/shop",
              random.nextBoolean() ? List.of(model.kind(), KINDS.get(random.nextInt(4))) : null,
              random.nextInt(4) > 0 ? List.of(model.state(), STATES.get(random.nextInt(7))) : null,
              random.nextBoolean() ? model.tenant() : null,
              random.nextBoolean() ? model.subject() : null);
      found += compare(filter, 1 + random.nextInt(15));
    }
    assertThat(found).isGreaterThan(500);
  }

  @Test
  void oneOfTheKindsMustExist() throws SQLException {
    assertThat(compare(new OwnFilter("/shop", List.of("former", "call"), null, null, null), 100))
        .isEqualTo(100);
    assertThatThrownBy(
            () -> compare(new OwnFilter("/shop", List.of("former"), null, null, null), 1))
        .hasMessageContaining("the kind former is not declared");
    assertThatThrownBy(() -> compare(new OwnFilter("/shop", null, List.of("lost"), null, null), 1))
        .hasMessageContaining("states: must be of SCHEDULED,");
  }

  private static int compare(OwnFilter filter, int limit) throws SQLException {
    List<String> listed = new ArrayList<>();
    String after = null;
    do {
      OwnPage page = ListCalls.page(connection, filter, after, limit);
      after = page.next();
      if (after != null) {
        assertThat(page.requests()).as("%s", filter).hasSize(limit);
      }
      page.requests().forEach(request -> listed.add(request.eventId()));
      assertThat(listed).as("%s", filter).hasSizeLessThanOrEqualTo(all.size());
    } while (after != null);
    assertThat(listed)
        .as("%s in pages of %d", filter, limit)
        .isEqualTo(all.stream().filter(task -> matches(task, filter)).map(Found::id).toList());
    return listed.size();
  }

  private static boolean matches(Found task, OwnFilter filter) {
    return (filter.kinds() == null || filter.kinds().contains(task.kind()))
        && (filter.states() == null || filter.states().contains(task.state()))
        && (filter.tenant() == null || filter.tenant().equals(task.tenant()))
        && (filter.subject() == null || filter.subject().equals(task.subject()));
  }
}
