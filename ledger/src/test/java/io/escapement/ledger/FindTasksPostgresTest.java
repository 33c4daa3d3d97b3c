package io.escapement.ledger;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escapement.ledger.search.ListedStatus;
import io.escapement.ledger.search.TaskFilter;
import io.escapement.ledger.search.TaskPage;
import io.escapement.ledger.search.TaskSearch;
import io.escapement.ledger.search.TaskSet;
import io.escapement.ledger.search.TaskSummary;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Predicate;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares the lists, page by page, with a filter over all tasks. */
@Tag("long")
class FindTasksPostgresTest {

  private static final long SEED = Long.getLong("ledger.seed", new Random().nextLong());
  private static final String NOTIFIER = "/crm";

  /**
   * Tasks of each status, with equal due times, ids that differ in case, keys and notifications.
   */
  private static final String FILL =
      """
      select define_channel('fax', 'OPAQUE', '1 second');
      select define_kind(k, p_queue => q, p_max_attempts => 2, p_backoff_base => '1 hour',
        p_backoff_cap => '1 hour', p_lease => '10 min', p_timeout => '10 min', p_exhaustion => e)
      from (values ('work', 'default', 'QUARANTINED'), ('step', 'default', 'QUARANTINED'),
                   ('once', 'other', 'FAILED')) v(k, q, e);
      select define_kind('call', p_channels => '{fax}', p_lease => '10 min', p_timeout => '10 min'),
        define_kind('note', p_channels => '{local,fax}', p_routing => 'PREFERENCE',
          p_lease => '10 min', p_timeout => '10 min'),
        set_key_mode('step', 'ORDERED');
      select set_preference('t' || t, 'k' || k, c, 'address', true)
      from generate_series(0, 2) t, generate_series(0, 3) k, unnest('{local,fax}'::text[]) c;
      select submit(case when n % 5 = 4 then '/crm' when n % 2 = 0 then '/shop' else '/Shop 2' end,
        ('{order-,Order-,ordér-,o_%}'::text[])[n / 7 % 4 + 1] || n, 't' || n % 3,
        ('{work,step,once,call,note}'::text[])[n % 5 + 1], '{}', 'k' || n / 15 % 4)
      from generate_series(1, 300) n;
      update task set due_at = now() + id % 2 * interval '1 day' + interval '1 hour'
      where id % 7 = 0 and due_at is not null;
      select advance_keys(1000);
      select count(*) from claim_tasks('w', array(select id from task where id % 7 > 1));
      select observe(array[id], array[attempt],
        array[case action when 'RUN' then ('{COMPLETED,FAILED,POISONED}'::text[])[id % 4 + 1]
                          else ('{ACCEPTED,TIMEOUT,REJECTED}'::text[])[id % 4 + 1] end],
        p_details => array['cause ' || chr(65 + (id % 3)::int) || E'\\n\\tat line 1'])
      from task where state = 'CLAIMED' and id % 4 < 3;
      select fold();
      update task_end set at = at - task_ids[1] % 3 * interval '1 minute';
      select cancel_one(id), quarantine(id + 7) from task where id % 49 = 0;
      select set_preference('t1', 'k1', c, 'address', false) from unnest('{local,fax}'::text[]) c;
      select count(*) from claim_tasks('w', array(select id from task where kind = 'note' and tenant = 't1'))
      """;

  private static TestLedger db;
  private static TaskSearch search;
  private static List<TaskSummary> all;

  @BeforeAll
  static void fill() {
    // Most databases have such a collation; the embedded server's default is C.
    db = TestLedger.createWithCollation("en-US");
    try (OwnerSession sql = new OwnerSession(db)) {
      sql.run(FILL);
    }
    search = db.reader().tasks();
    all =
        search.numbered(
            db.column("select id from escapement.task").stream().map(Long::valueOf).toList());
  }

  @AfterAll
  static void drop() {
    db.drop();
  }

  @Test
  void eachListHasExactlyItsTasks() {
    assertThat(all.stream().map(TaskSummary::status)).contains(ListedStatus.values());
    assertThat(db.number("select count(*) from escapement.release_slip where task_ids <> '{}'"))
        .as("budget deltas that are not applied")
        .isPositive();
    for (TaskSet set : TaskSet.values()) {
      assertThat(compare(TaskFilter.of(set), 7)).as(set.word()).isNotEmpty();
    }
  }

  @Test
  void filtersCombineInAnyWay() {
    System.out.println("-Dledger.seed=" + SEED);
    Random random = new Random(SEED);
    int found = 0;
    for (int i = 0; i < 150; i++) {
      TaskSummary model = all.get(random.nextInt(all.size()));
      TaskSet[] sets = {
        TaskSet.ALL,
        TaskSet.valueOf(model.status().name()),
        List.of(TaskSet.values()).get(random.nextInt(TaskSet.values().length))
      };
      TaskFilter filter =
          new TaskFilter(
                  sets[random.nextInt(sets.length)],
                  random.nextInt(3) == 0 ? model.kind() : null,
                  random.nextInt(3) == 0 ? model.tenant() : null,
                  random.nextInt(3) == 0 ? sourceOf(model) : null,
                  random.nextInt(3) == 0
                      ? model.id().substring(0, 1 + random.nextInt(model.id().length()))
                      : null,
                  random.nextInt(2) == 0 ? model.key() : null,
                  random.nextInt(6) == 0 ? model.channel() : null,
                  null,
                  null)
              .withSubject(random.nextInt(3) == 0 ? model.subject() : null);
      found += compare(filter, 1 + random.nextInt(30)).size();
    }
    assertThat(found).isGreaterThan(500);
  }

  @Test
  void aSubjectFindsTheTasksOfAllKinds() {
    assertThat(
            compare(TaskFilter.of(TaskSet.ALL).withSubject("k1"), 1).stream()
                .map(TaskSummary::kind))
        .contains("work", "step", "note");
  }

  @Test
  void waitingTasksComeByDueTimeAndAKeyInItsOrder() {
    assertThat(paged(TaskFilter.of(TaskSet.RETRYING), 3).stream().map(TaskSummary::at)).isSorted();
    assertThat(paged(TaskFilter.of(TaskSet.DUE), 3).stream().map(TaskSummary::at)).isSorted();
    List<TaskSummary> key =
        paged(
            new TaskFilter(TaskSet.OUTSTANDING, null, "t1", null, null, "k0", null, null, null), 2);
    assertThat(key.stream().map(TaskSummary::task)).hasSizeGreaterThan(2).isSorted();
  }

  @Test
  void finishedTasksComeNewestFirst() {
    List<Long> seconds = new ArrayList<>();
    for (TaskSummary task : paged(TaskFilter.of(TaskSet.DONE), 4)) {
      seconds.add(
          db.number(
              "select -extract(epoch from at)::bigint from escapement.task_end where %d = any(task_ids)"
                  .formatted(task.task())));
    }
    assertThat(seconds).isSorted();
    assertThat(seconds.getFirst()).isLessThan(seconds.getLast());
  }

  @Test
  void theCountsOfAFailureAreThoseOfItsLists() {
    assertThat(db.reader().failures())
        .hasSizeGreaterThan(5)
        .allSatisfy(
            row -> {
              TaskFilter filter =
                  new TaskFilter(
                      TaskSet.ALL, null, null, null, null, null, null, row.failure(), null);
              assertThat(paged(filter.in(TaskSet.QUARANTINED), 50))
                  .hasSize((int) row.quarantined());
              assertThat(paged(filter, 50))
                  .hasSize((int) (row.quarantined() + row.retried() + row.givenUp()));
            });
  }

  @Test
  void aWrongArgumentIsNamed() {
    assertThatThrownBy(() -> search.page(TaskFilter.of(TaskSet.ALL), "timers:(x", 5))
        .hasMessageContaining("after: not a position in this list");
    assertThatThrownBy(() -> search.page(TaskFilter.of(TaskSet.DONE), "timers:(1,1,,,1)", 5))
        .hasMessageContaining("after: not a position in this list");
    assertThatThrownBy(() -> db.column("select escapement.find_tasks('lost')"))
        .hasStackTraceContaining("state: \"lost\" is none of all,");
  }

  private static List<TaskSummary> compare(TaskFilter filter, int pageSize) {
    List<TaskSummary> found = paged(filter, pageSize);
    assertThat(found.stream().map(TaskSummary::task))
        .as("%s in pages of %d", filter, pageSize)
        .containsExactlyInAnyOrderElementsOf(
            all.stream().filter(matches(filter)).map(TaskSummary::task).toList());
    return found;
  }

  private static List<TaskSummary> paged(TaskFilter filter, int pageSize) {
    List<TaskSummary> found = new ArrayList<>();
    String after = null;
    do {
      TaskPage page = search.page(filter, after, pageSize);
      after = page.next();
      if (after != null) {
        assertThat(page.tasks()).as("%s", filter).hasSize(pageSize);
      }
      found.addAll(page.tasks());
      assertThat(found).as("%s", filter).hasSizeLessThanOrEqualTo(all.size());
    } while (after != null);
    return found;
  }

  private static String sourceOf(TaskSummary task) {
    return task.kind().equals("note") ? NOTIFIER : task.source();
  }

  private static Predicate<TaskSummary> matches(TaskFilter filter) {
    return task ->
        isIn(task, filter.state())
            && (filter.kind() == null || filter.kind().equals(task.kind()))
            && (filter.tenant() == null || filter.tenant().equals(task.tenant()))
            && (filter.source() == null || filter.source().equals(sourceOf(task)))
            && (filter.idPrefix() == null || task.id().startsWith(filter.idPrefix()))
            && (filter.subject() == null || filter.subject().equals(task.subject()))
            && (filter.key() == null || filter.key().equals(task.key()))
            && (filter.channel() == null || filter.channel().equals(task.channel()));
  }

  private static boolean isIn(TaskSummary task, TaskSet set) {
    ListedStatus status = task.status();
    boolean timed = status == ListedStatus.SCHEDULED || status == ListedStatus.RETRYING;
    return switch (set) {
      case ALL -> true;
      case OUTSTANDING -> !status.isFinished();
      case FINISHED -> status.isFinished();
      case WAITING -> timed || status == ListedStatus.PARKED;
      case DUE -> timed && task.at().isBefore(Instant.now()) && !isFollower(task);
      default -> status.name().equals(set.name());
    };
  }

  private static boolean isFollower(TaskSummary task) {
    return task.key() != null
        && db.number("select count(due_at) from escapement.task where id = " + task.task()) == 0;
  }
}
