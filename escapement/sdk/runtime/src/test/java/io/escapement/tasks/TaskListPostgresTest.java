package io.escapement.tasks;

import static io.escapement.ledger.LoginSession.column;
import static io.escapement.tasks.TaskOptions.id;
import static io.escapement.tasks.TaskQuery.allKinds;
import static io.escapement.tasks.TaskQuery.kind;
import static io.escapement.tasks.TaskStatus.State.CANCELLED;
import static io.escapement.tasks.TaskStatus.State.DONE;
import static io.escapement.tasks.TaskStatus.State.SCHEDULED;
import static java.time.Duration.ofHours;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.escapement.ledger.LoginSession;
import io.escapement.ledger.TestLedger;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The tests share a ledger and a connection. Each has a tenant and ids of its own. */
class TaskListPostgresTest {

  @TaskKind("crm.remind")
  record Remind(String text) {}

  @TaskKind("crm.close")
  record Close() {}

  @TaskKind("crm.sweep")
  record Sweep() {}

  @TaskKind("work")
  record Foreign() {}

  private static final Remind REMIND = new Remind("pay");

  private static TestLedger db;
  private static Connection owner;
  private static Connection connection;
  private static final AtomicInteger TESTS = new AtomicInteger();

  private final String tenant = "t" + TESTS.incrementAndGet();
  private final JdbcTasks crm =
      JdbcTasks.builder("crm").tenant(tenant).timeShift(() -> ofHours(5)).build();
  private final Tasks tasks = crm.on(connection);

  @BeforeAll
  static void setUp() throws SQLException {
    db = TestLedger.create();
    db.execute("select escapement.setup_application('listing_crm', p_application => 'crm')");
    owner = db.connection();
    sql("set search_path = escapement, public");
    connection = LoginSession.connect(db, "listing_crm");
    JdbcTasks declaring = JdbcTasks.builder("crm").build();
    Stream.of(Remind.class, Close.class, Sweep.class)
        .forEach(type -> declaring.kind(type).declare(connection));
    connection.setAutoCommit(false);
  }

  @AfterAll
  static void drop() throws SQLException {
    owner.close();
    connection.close();
    db.drop();
  }

  @AfterEach
  void rollBack() throws SQLException {
    connection.rollback();
  }

  @Test
  void everythingThatWaitsForACustomerIsListedAndCanBeCancelled() throws SQLException {
    Instant due = Instant.parse("2090-01-01T00:00:00Z");
    tasks.schedule(REMIND, id("decided").subject("customer-17").at(due));
    tasks.schedule(REMIND, id("cancelled").subject("customer-17"));
    tasks.cancel(Remind.class, "cancelled");
    tasks.schedule(REMIND, id("of-18").subject("customer-18"));
    tasks.schedule(REMIND, id("elsewhere").subject("customer-17").tenant("other"));
    decide();
    tasks.schedule(new Close(), id("uncommitted").subject("customer-17"));
    TaskQuery<Record> waiting = allKinds().subject("customer-17").state(SCHEDULED);

    assertThat(ids(waiting)).containsExactly("uncommitted", "decided", "elsewhere");
    TaskList<Record> page =
        tasks.list(waiting.tenant(tenant).readAs(List.of(Remind.class, Close.class)));
    assertThat(page.next()).isEmpty();
    assertThat(page.tasks().getLast())
        .returns("crm.remind", TaskStatus::kind)
        .returns(REMIND, TaskStatus::task)
        .returns(Optional.of(due), TaskStatus::dueAt)
        .returns(tenant, TaskStatus::tenant)
        .returns(Optional.of("customer-17"), TaskStatus::subject);
    page.tasks().forEach(task -> tasks.cancel(task.type().orElseThrow(), task.id()));
    assertThat(ids(waiting)).containsExactly("elsewhere");
    assertThat(ids(kind(Remind.class).subject("customer-17").state(CANCELLED, DONE)))
        .containsExactly("cancelled", "decided");
  }

  @Test
  void aTaskWithoutAKnownRecordIsListedWithoutItsPayload() {
    tasks.schedule(REMIND, id("untyped"));
    TaskStatus<Record> task = tasks.list(allKinds().tenant(tenant)).tasks().getFirst();
    assertThat(task.type()).isEmpty();
    assertThat(task.toString()).startsWith("crm.remind/untyped: SCHEDULED");
    assertThatThrownBy(task::task).hasMessageContaining("crm.remind; pass it to TaskQuery.readAs");
    assertThat(ids(kind(Close.class).tenant(tenant).readAs(List.of(Remind.class)))).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"subject", "state", "neither"})
  void aTaskThatIsDecidedMovedOrReplacedBetweenPagesIsListedOnce(String filter)
      throws SQLException {
    List<String> ids = IntStream.range(0, 13).mapToObj(n -> filter + n).sorted().toList();
    tasks.scheduleAll(ids.stream().map(id -> new NewTask(REMIND, id(id).subject(filter))).toList());
    TaskQuery<Remind> all = kind(Remind.class).tenant(tenant).limit(2);
    TaskQuery<Remind> query =
        switch (filter) {
          case "subject" -> all.subject(filter);
          case "state" -> all.state(SCHEDULED);
          default -> all;
        };
    List<String> listed = new ArrayList<>();
    String cursor = null;
    do {
      TaskList<Remind> page = tasks.list(query.after(cursor));
      page.tasks().forEach(task -> listed.add(task.id()));
      assertThat(listed).hasSizeLessThanOrEqualTo(ids.size());
      decide();
      tasks.reschedule(Remind.class, listed.getFirst(), ofHours(listed.size()));
      tasks.replace(REMIND, id(listed.getLast()).subject(filter));
      tasks.replace(REMIND, id(ids.get(7)).subject(filter));
      cursor = page.next().orElse(null);
    } while (cursor != null);
    assertThat(listed).isEqualTo(ids);
  }

  @Test
  void aReplacedIdHasOnlyItsNewestTask() throws SQLException {
    tasks.schedule(new Remind("first"), id("cart").subject("former"));
    tasks.replace(new Remind("second"), id("cart").subject("present"));
    decide();
    tasks.replace(new Remind("third"), id("cart").subject("present"));
    List<String> alike = List.of("cart/retry-1", "own~0123456789abcde");
    alike.forEach(id -> tasks.schedule(REMIND, id(id)));

    assertThat(ids(allKinds().subject("former"))).isEmpty();
    assertThat(ids(allKinds().tenant(tenant).state(CANCELLED))).isEmpty();
    assertThat(tasks.list(kind(Remind.class).subject("present")).tasks())
        .map(TaskStatus::task)
        .containsExactly(new Remind("third"));
    assertThat(ids(allKinds().tenant(tenant))).containsExactly("cart", alike.get(0), alike.get(1));
  }

  @Test
  void theCopiesOfAnEarlierReleaseAreListedUnderTheirId() throws SQLException {
    sql(
        """
        select submit('/crm', 'crm.close/old' || suffix, '%s', 'crm.close', '{}', 'copied')
        from unnest('{"",/retry-1,/retry-2}'::text[]) suffix;
        insert into reused_id values ('/crm', 'crm.close/old', 'crm.close/old/retry-2')"""
            .formatted(tenant));
    assertThat(ids(allKinds().tenant(tenant))).containsExactly("old");
    assertThat(ids(allKinds().subject("copied"))).containsExactly("old");
  }

  @Test
  void onlyWhatFindWouldFindIsListed() throws SQLException {
    sql(
        """
        select submit(source, id, '%1$s', kind, '{}', 'shared'), enqueue(source, id || '+', kind, '{}', '%1$s', null, 'shared')
        from (values ('/crm', 'crm.close/own', 'crm.close'), ('/erp', 'crm.close/theirs', 'crm.close'),
          ('/crm', 'work/unreadable', 'work'), ('/crm', 'crm.close/disguised', 'work'),
          ('/crm', 'nightly/2030-01-01T00:00:00Z', 'crm.close')) r(source, id, kind)"""
            .formatted(tenant));
    TaskQuery<Record> all = allKinds().tenant(tenant);
    for (TaskQuery<Record> query : List.of(all, all.subject("shared"), all.state(SCHEDULED))) {
      assertThat(ids(query)).containsExactly("own", "own+");
      assertThat(crm.on(owner).list(query).tasks()).as("with the right to read").hasSize(4);
    }
    assertThatThrownBy(() -> tasks.list(kind(Foreign.class)))
        .hasMessageContaining("may not read requests of the kind work");
    connection.rollback();
    assertThatThrownBy(() -> JdbcTasks.builder("erp").build().on(connection).list(all))
        .hasMessageContaining("may not use /erp");
  }

  @Test
  void aSearchGoesOnUntilItHasATask() throws SQLException {
    sql(
        """
        insert into intent (id, namespace, event_id, tenant, kind, slot, first_task, task_count, value,
          issued_at, last_issued_at)
        select -n, '/crm', 'crm.sweep/' || n, 'swept', 'crm.sweep', 0, -n, 1, '{}', now(), now()
        from generate_series(1, 13000) n;
        insert into task (id, intent_id, tenant, kind, channel, queue, slot, bytes, state, tries_left)
        select id, id, tenant, kind, 'local', 'crm', 0, 2, 'DONE', 1 from intent where id < 0""");
    tasks.schedule(new Sweep(), id("last"));
    tasks.cancel(Sweep.class, "last");
    assertThat(
            column(
                connection,
                "select id is null from escapement.internal_list_tasks('/crm', '{crm.sweep}', '{CANCELLED}')"))
        .as("one statement stops early")
        .containsExactly("t");
    assertThat(ids(kind(Sweep.class).state(CANCELLED))).containsExactly("last");
  }

  @Test
  void aPageOfLargePayloadsEndsEarly() {
    Remind large = new Remind("x".repeat(250_000));
    tasks.scheduleAll(Stream.generate(() -> new NewTask(large)).limit(70).toList());
    TaskQuery<Remind> query = kind(Remind.class).tenant(tenant);
    TaskList<Remind> first = tasks.list(query);
    assertThat(first.tasks()).hasSize(68);
    assertThat(ids(query.after(first.next().orElseThrow()))).hasSize(2);
  }

  @Test
  void aWrongArgumentIsRefusedBeforeItIsSent() {
    for (String cursor : List.of("", "a b", "bm8gc2xhc2g", "YS8A", "YS__")) {
      assertThatThrownBy(() -> allKinds().after(cursor))
          .hasMessageContaining("not from Tasks.list");
    }
    assertThatThrownBy(() -> allKinds().limit(1_001)).hasMessageContaining("from 1 to 1000");
    assertThatThrownBy(() -> allKinds().subject("")).hasMessageContaining("1 to 1024 bytes");
  }

  private List<String> ids(TaskQuery<?> query) {
    return tasks.list(query).tasks().stream().map(TaskStatus::id).toList();
  }

  private static void decide() throws SQLException {
    connection.commit();
    sql("select decide_enqueued(null, false, 1000)");
  }

  private static List<String> sql(String statement) throws SQLException {
    return column(owner, statement);
  }
}
