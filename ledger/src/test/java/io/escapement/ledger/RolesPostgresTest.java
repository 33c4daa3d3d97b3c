package io.escapement.ledger;

import static io.escapement.ledger.Role.DISPATCHER;
import static io.escapement.ledger.Role.INGEST;
import static io.escapement.ledger.Role.OPERATOR;
import static io.escapement.ledger.Role.READER;
import static io.escapement.ledger.Role.RELAY;
import static java.util.Map.entry;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.sql.Statement;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Who may do what: the lists below, and nothing else. Every role, on a login of its own, tries
 * everything that there is in the schema.
 */
class RolesPostgresTest {
  @RegisterExtension private final TestLedger db = TestLedger.reused();

  private static final Set<Role> EVERYBODY = EnumSet.allOf(Role.class);
  private static final Set<Role> NOBODY = EnumSet.noneOf(Role.class);
  private static final Set<Role> WATCHERS = Set.of(OPERATOR, READER);

  /**
   * Who may call a function. All others are internal. Without the type arguments, javac needs 15
   * seconds to infer them.
   */
  private static final Map<String, Set<Role>> FUNCTIONS =
      Map.<String, Set<Role>>ofEntries(
          entry("admit", Set.of(INGEST)),
          entry("internal_take_wake_ups", Set.of(INGEST, DISPATCHER, OPERATOR)),
          entry("internal_send_wake_ups", Set.of(INGEST, DISPATCHER, OPERATOR)),
          entry("internal_poll_result", Set.of(OPERATOR)),
          entry("due_task", Set.of(INGEST)),
          entry("define_schedule", Set.of(OPERATOR)),
          entry("retime_schedule", Set.of(OPERATOR)),
          entry("pause_schedule", Set.of(OPERATOR)),
          entry("resume_schedule", Set.of(OPERATOR)),
          entry("run_schedule", Set.of(OPERATOR)),
          entry("delete_schedule", Set.of(OPERATOR)),
          entry("find_schedule", Set.of(OPERATOR)),
          entry("preview_schedule", Set.of(DISPATCHER, OPERATOR, READER)),
          entry("internal_report_schedules", Set.of(DISPATCHER)),
          entry("internal_cron_warning", Set.of(READER)),
          entry("declare_schedule", Set.of(DISPATCHER)),
          entry("internal_ingest_work", Set.of(INGEST)),
          entry("internal_read_records_ahead", Set.of(INGEST)),
          entry("internal_record_sources", Set.of(INGEST)),
          entry("internal_records_read", Set.of(INGEST)),
          entry("fire_schedules", Set.of(INGEST)),
          entry("set_dispatch_limit", Set.of(OPERATOR)),
          entry("clear_dispatch_limit", Set.of(OPERATOR)),
          entry("declare_dispatch_limit", Set.of(DISPATCHER)),
          entry("lane_tasks", Set.of(DISPATCHER)),
          entry("set_key_mode", Set.of(OPERATOR)),
          entry("internal_cancel_undecided", Set.of(OPERATOR)),
          entry("internal_grant_topics", Set.of(OPERATOR)),
          entry("internal_lock_tasks", Set.of(OPERATOR)),
          entry("advance_keys", Set.of(INGEST, DISPATCHER)),
          entry("schedule_task", Set.of(OPERATOR)),
          entry("internal_replace_task", Set.of(OPERATOR)),
          entry("internal_schedule_tasks", Set.of(OPERATOR)),
          entry("internal_list_tasks", Set.of(OPERATOR)),
          entry("internal_names_of_ids", Set.of(OPERATOR)),
          entry("internal_is_read_elsewhere", Set.of(OPERATOR)),
          entry("internal_kind_queues", Set.of(DISPATCHER)),
          entry("cancel_task", Set.of(OPERATOR)),
          entry("reschedule_task", Set.of(OPERATOR)),
          entry("find_task", Set.of(OPERATOR)),
          entry("task_result", Set.of(OPERATOR)),
          entry("await_result", Set.of(OPERATOR)),
          entry("reset_channel", Set.of(OPERATOR)),
          entry("internal_declare_channel", Set.of(DISPATCHER)),
          entry("reset_kind", Set.of(OPERATOR)),
          entry("grant_application", Set.of(OPERATOR)),
          entry("setup_application", Set.of(OPERATOR)),
          entry("declare_kind", Set.of(DISPATCHER)),
          entry("partitions_behind", Set.of(INGEST)),
          entry("read_ahead", Set.of(INGEST)),
          entry("release_deferred", Set.of(INGEST)),
          entry("run_stored_command", Set.of(INGEST)),
          entry("decide_enqueued", Set.of(INGEST)),
          entry("enqueue", Set.of(OPERATOR)),
          entry("enqueue_all", Set.of(OPERATOR)),
          entry("grant_source", Set.of(OPERATOR)),
          entry("revoke_source", Set.of(OPERATOR)),
          entry("grant_kind", Set.of(OPERATOR)),
          entry("revoke_kind", Set.of(OPERATOR)),
          entry("granted_kinds", Set.of(DISPATCHER)),
          entry("probe", Set.of(INGEST)),
          entry("shares_queue", Set.of(DISPATCHER)),
          entry("idempotency_key", Set.of(OPERATOR, READER)),
          entry("retire_channel", Set.of(OPERATOR)),
          entry("retire_kind", Set.of(OPERATOR)),
          entry("stop_position", Set.of(INGEST, OPERATOR)),
          entry("audit", WATCHERS),
          entry("cancel", Set.of(OPERATOR)),
          entry("claim", Set.of(DISPATCHER)),
          entry("claim_due", Set.of(DISPATCHER)),
          entry("claimed_by", Set.of(DISPATCHER)),
          entry("repeat_claim", Set.of(DISPATCHER)),
          entry("known_claims", Set.of(DISPATCHER)),
          entry("internal_timeout_notes", Set.of(DISPATCHER)),
          entry("internal_note_transactions", Set.of(DISPATCHER)),
          entry("clock", EVERYBODY),
          entry("command", Set.of(OPERATOR, INGEST)),
          entry("define_channel", Set.of(OPERATOR)),
          entry("define_kind", Set.of(OPERATOR)),
          entry("define_kafka_channel", Set.of(OPERATOR)),
          entry("publish", Set.of(OPERATOR)),
          entry("internal_require_kafka_channel", Set.of(OPERATOR)),
          entry("internal_kafka_channels", Set.of(DISPATCHER)),
          entry("internal_refuse_topic", Set.of(DISPATCHER)),
          entry("internal_refused_topics", Set.of(DISPATCHER)),
          entry("internal_resume_topic", Set.of(DISPATCHER)),
          entry("internal_resume_records", Set.of(DISPATCHER)),
          entry("complete", Set.of(DISPATCHER)),
          entry("fence", Set.of(DISPATCHER)),
          entry("fold", Set.of(DISPATCHER, OPERATOR)),
          entry("failures", WATCHERS),
          entry("problems", WATCHERS),
          entry("figures", Set.of(INGEST, RELAY, OPERATOR, READER)),
          entry("report_process", Set.of(INGEST, RELAY, DISPATCHER)),
          entry("internal_missing_parts", Set.of(DISPATCHER)),
          entry("forget", Set.of(DISPATCHER)),
          entry("history", WATCHERS),
          entry("find_tasks", WATCHERS),
          entry("status_of", WATCHERS),
          entry("internal_state", EVERYBODY),
          entry("internal_record_target", EVERYBODY),
          entry("internal_status", EVERYBODY),
          entry("internal_task_is", EVERYBODY),
          entry("activity", WATCHERS),
          entry("sample_backlog", Set.of(INGEST, RELAY, DISPATCHER)),
          entry("retry", Set.of(OPERATOR)),
          entry("cancel_one", Set.of(OPERATOR)),
          entry("run_now", Set.of(OPERATOR)),
          entry("payload", Set.of(OPERATOR)),
          entry("sources_of", WATCHERS),
          entry("horizon", Set.of(DISPATCHER)),
          entry("lanes_of", Set.of(DISPATCHER)),
          entry("unserved", Set.of(DISPATCHER, OPERATOR, READER)),
          entry("move_position", Set.of(OPERATOR)),
          entry("observe", Set.of(DISPATCHER)),
          entry("outcome", Set.of(DISPATCHER, OPERATOR)),
          entry("pause", Set.of(OPERATOR)),
          entry("positions", Set.of(INGEST, OPERATOR)),
          entry("prunable_outbox", Set.of(RELAY)),
          entry("prune_outbox", Set.of(RELAY)),
          entry("log_snapshot", Set.of(RELAY)),
          entry("quarantine", Set.of(OPERATOR)),
          entry("reclaim", Set.of(DISPATCHER)),
          entry("redrive", Set.of(OPERATOR)),
          entry("redrive_all", Set.of(OPERATOR)),
          entry("internal_mark", Set.of(DISPATCHER)),
          entry("internal_mark_one", Set.of(DISPATCHER)),
          entry("internal_reset_session", Set.of(DISPATCHER)),
          entry("internal_finalize_marks", Set.of(DISPATCHER)),
          entry("internal_wake_waiters", Set.of(DISPATCHER)),
          entry("internal_sweep_marks", Set.of(INGEST, RELAY, DISPATCHER)),
          entry("internal_has_rate", Set.of(DISPATCHER)),
          entry("internal_claim", Set.of(DISPATCHER)),
          entry("internal_claim_tasks", Set.of(DISPATCHER)),
          entry("internal_repeat_claim", Set.of(DISPATCHER)),
          entry("internal_reclaim", Set.of(DISPATCHER)),
          entry("internal_timers", Set.of(DISPATCHER)),
          entry("internal_claim_next", Set.of(DISPATCHER)),
          entry("internal_due_lanes", Set.of(DISPATCHER)),
          entry("internal_tasks_of_claim", Set.of(DISPATCHER)),
          entry("internal_report_worker", Set.of(DISPATCHER)),
          entry("internal_worker_tasks", Set.of(DISPATCHER)),
          entry("internal_worker_prefetch", Set.of(DISPATCHER)),
          entry("internal_report_worker_schedules", Set.of(DISPATCHER)),
          entry("internal_declare", Set.of(DISPATCHER)),
          entry("internal_handled_requests", Set.of(OPERATOR)),
          entry("worker_fetch", Set.of(DISPATCHER)),
          entry("worker_heartbeat", Set.of(DISPATCHER)),
          entry("worker_finish", Set.of(DISPATCHER)),
          entry("worker_fail", Set.of(DISPATCHER)),
          entry("renew", Set.of(DISPATCHER)),
          entry("report_budgets", Set.of(RELAY)),
          entry("reschedule", Set.of(OPERATOR)),
          entry("reschedule_request", Set.of(OPERATOR)),
          entry("resolve", Set.of(OPERATOR)),
          entry("resolve_all", Set.of(OPERATOR)),
          entry("resume", Set.of(OPERATOR)),
          entry("retire", Set.of(OPERATOR)),
          entry("set_limits", Set.of(OPERATOR)),
          entry("set_preference", Set.of(OPERATOR)),
          entry("set_tenant", Set.of(OPERATOR)),
          entry("slot_state", Set.of(RELAY, OPERATOR, READER)),
          entry("submit", Set.of(INGEST, OPERATOR)),
          entry("suspend", Set.of(DISPATCHER)));

  /** Who may read a table or a view. Nobody may read the others, or do anything else to any. */
  private static final Map<String, Set<Role>> READABLE =
      Map.<String, Set<Role>>ofEntries(
          entry("attempts", WATCHERS),
          entry("schedules", WATCHERS),
          entry("dispatch_limits", WATCHERS),
          entry("blocked_keys", WATCHERS),
          entry("task_summaries", WATCHERS),
          entry("retrying", WATCHERS),
          entry("requests", WATCHERS),
          entry("refusals", WATCHERS),
          entry("kind_grants", WATCHERS),
          entry("outbox", Set.of(RELAY)),
          entry("relayed", Set.of(RELAY)),
          // views
          entry("actions", WATCHERS),
          entry("backlog", WATCHERS),
          entry("backlog_by_age", WATCHERS),
          entry("backlog_by_kind", WATCHERS),
          entry("budgets", WATCHERS),
          entry("channels", EVERYBODY),
          entry("contradicted", WATCHERS),
          entry("in_flight", WATCHERS),
          entry("ingest_positions", WATCHERS),
          entry("kinds", EVERYBODY),
          entry("lateness", WATCHERS),
          entry("ledger_counts", WATCHERS),
          entry("migrations", EVERYBODY),
          entry("needs_review", WATCHERS),
          entry("paused", WATCHERS),
          entry("preconditions", EVERYBODY),
          entry("quarantine", WATCHERS),
          entry("queues", EVERYBODY),
          entry("relay_lag", WATCHERS),
          entry("settings", EVERYBODY),
          entry("task_counts", WATCHERS),
          entry("tenants", Set.of(DISPATCHER, OPERATOR, READER)),
          entry("undecided", WATCHERS),
          entry("processes", WATCHERS));

  private static final String MAY_NOT = "42501";
  private static final String WHERE_TO_ADD =
      "say in RolesPostgresTest.%s who may use it, or revoke it from public";

  private Set<Role> roles = EVERYBODY;

  /** So that {@code \\d+} and {@code \\df+} of psql are the manual. */
  @Test
  void whatARoleMayUseHasAComment() throws Exception {
    assertThat(
            db.column(
                """
                with role as (select oid from pg_roles where rolname like 'escapement\\_%'),
                relation as (
                  select c.oid from pg_class c
                  where c.relnamespace = 'escapement'::regnamespace and c.relkind in ('r', 'v')
                    and exists (select from role r where has_table_privilege(r.oid, c.oid, 'select')))
                select oid::regclass::text from relation
                where obj_description(oid, 'pg_class') is null
                union all
                select a.attrelid::regclass || '.' || a.attname
                from relation r join pg_attribute a on a.attrelid = r.oid
                where a.attnum > 0 and not a.attisdropped
                  and col_description(a.attrelid, a.attnum) is null
                union all
                select p.oid::regprocedure::text from pg_proc p
                where p.pronamespace = 'escapement'::regnamespace
                  and obj_description(p.oid, 'pg_proc') is null
                  and exists (select from role r
                              where has_function_privilege(r.oid, p.oid, 'execute'))
                """))
        .as("describe each with `comment on`")
        .isEmpty();
  }

  @Test
  void whatTheListsNameExistsOnce() {
    assertThat(
            db.column(
                "select proname from pg_proc where pronamespace = 'escapement'::regnamespace"))
        .as(WHERE_TO_ADD, "FUNCTIONS")
        .doesNotHaveDuplicates()
        .containsAll(FUNCTIONS.keySet());
    assertThat(relations("'r', 'p', 'v', 'm', 'f'"))
        .as(WHERE_TO_ADD, "READABLE")
        .containsAll(READABLE.keySet());
  }

  @Test
  void eachRoleCallsItsFunctionsAndNoOther() throws SQLException {
    // Arrays are empty: with null for its tasks, complete() tries for five seconds.
    List<String> calls =
        db.column(
            """
            select p.proname || ' ' || format('%s escapement.%I(%s)',
              case p.prokind when 'p' then 'call' else 'select' end, p.proname, (
              select string_agg(case typcategory when 'A' then '''{}''' else 'null' end
                || '::' || format_type(t, null), ', ' order by n)
              from unnest(p.proargtypes::oid[]) with ordinality a(t, n) join pg_type on oid = t))
            from pg_proc p where p.pronamespace = 'escapement'::regnamespace
            """);
    Set<String> wrong = new TreeSet<>();
    asEachRole(
        (role, attempt) -> {
          for (String call : calls) {
            int space = call.indexOf(' ');
            String name = call.substring(0, space);
            boolean refused = MAY_NOT.equals(attempt.stateOf(call.substring(space + 1)));
            if (refused == may(FUNCTIONS, name, role)) {
              wrong.add(role + (refused ? " may not call " : " may call ") + name);
            }
          }
        });
    assertThat(wrong).as(WHERE_TO_ADD, "FUNCTIONS").isEmpty();
  }

  @Test
  void eachRoleReadsItsViewsAndNothingElse() throws SQLException {
    List<String> relations = relations("'r', 'p', 'v', 'm', 'f'");
    Set<String> wrong = new TreeSet<>();
    asEachRole(
        (role, attempt) -> {
          for (String relation : relations) {
            @Nullable String state = attempt.stateOf("select * from escapement." + relation);
            boolean works = state == null;
            if (works != may(READABLE, relation, role) || (!works && !MAY_NOT.equals(state))) {
              wrong.add(role + (works ? " may read " : " may not read ") + relation);
            }
          }
        });
    assertThat(wrong).as(WHERE_TO_ADD, "READABLE").isEmpty();
  }

  @Test
  void nobodyWritesATable() throws SQLException {
    List<String> tables = relations("'r', 'p', 'f'");
    Set<String> wrong = new TreeSet<>();
    asEachRole(
        (role, attempt) -> {
          for (String table : tables) {
            String column =
                db.column(
                        "select attname from pg_attribute where attrelid = 'escapement."
                            + table
                            + "'::regclass and attnum > 0 and not attisdropped"
                            + " and attidentity = '' order by attnum desc limit 1")
                    .get(0);
            for (String write :
                List.of(
                    "insert into escapement.%1$s default values",
                    "update escapement.%1$s set %2$s = null",
                    "update escapement.%1$s set %2$s = default where false",
                    "delete from escapement.%1$s",
                    "delete from escapement.%1$s where false",
                    "truncate escapement.%1$s",
                    "lock table escapement.%1$s in access exclusive mode",
                    "select * from escapement.%1$s for update",
                    "merge into escapement.%1$s t using (select 1) u on false"
                        + " when not matched then insert default values",
                    "alter table escapement.%1$s add column x int",
                    "create trigger x before insert on escapement.%1$s for each row"
                        + " execute function suppress_redundant_updates_trigger()",
                    "drop table escapement.%1$s")) {
              String sql = write.formatted(table, column);
              if (!MAY_NOT.equals(attempt.stateOf(sql))) {
                wrong.add(role + ": " + sql);
              }
            }
          }
        });
    assertThat(wrong).isEmpty();
  }

  /** Views that could be written through, and what a statement does not reach. */
  @Test
  void nobodyHoldsAnyOtherPrivilege() {
    assertThat(
            db.column(
                """
                select grantee::text || ' ' || privilege || ' ' || relname
                from unnest(array['escapement_ingest', 'escapement_relay', 'escapement_dispatcher',
                                  'escapement_operator', 'escapement_reader']) grantee
                  cross join pg_class c
                  cross join unnest(array['INSERT', 'UPDATE', 'DELETE', 'TRUNCATE', 'REFERENCES',
                                          'TRIGGER']) privilege
                where c.relnamespace = 'escapement'::regnamespace and c.relkind in ('r', 'p', 'v')
                  and (has_table_privilege(grantee, c.oid, privilege)
                    or privilege in ('INSERT', 'UPDATE', 'REFERENCES')
                      and has_any_column_privilege(grantee, c.oid, privilege))
                union all
                select grantee::text || ' creates in schema ' || nspname
                from unnest(array['escapement_ingest', 'escapement_relay', 'escapement_dispatcher',
                                  'escapement_operator', 'escapement_reader']) grantee,
                  pg_namespace
                where nspname = 'escapement' and has_schema_privilege(grantee, oid, 'CREATE')
                union all
                select rolname || ' is more than a role' from pg_roles
                where rolname like 'escapement\\_%' and (rolsuper or rolcreaterole or rolcreatedb
                  or rolcanlogin or rolreplication or rolbypassrls)
                union all
                select m.roleid::regrole || ' is granted to ' || m.member::regrole
                from pg_auth_members m
                where m.member::regrole::text in ('escapement_ingest', 'escapement_relay',
                  'escapement_dispatcher', 'escapement_operator', 'escapement_reader')
                """))
        .isEmpty();
  }

  @Test
  void nobodyTouchesASequence() throws SQLException {
    List<String> sequences = relations("'S'");
    assertThat(sequences).contains("task_id", "outbox_id_seq");
    Set<String> wrong = new TreeSet<>();
    asEachRole(
        (role, attempt) -> {
          for (String sequence : sequences) {
            for (String use :
                List.of(
                    "select nextval('escapement.%s')",
                    "select setval('escapement.%s', 1)",
                    "select currval('escapement.%s')",
                    "select * from escapement.%s",
                    "alter sequence escapement.%s restart")) {
              if (!MAY_NOT.equals(attempt.stateOf(use.formatted(sequence)))) {
                wrong.add(role + ": " + use.formatted(sequence));
              }
            }
          }
        });
    assertThat(wrong).isEmpty();
  }

  @Test
  void aViewNeedsNoGrantsThatEarlierReleasesDidNotNeed() {
    db.execute(
        """
        grant usage on schema escapement to pg_signal_backend;
        grant execute on function escapement.idempotency_key to pg_signal_backend""");
    try (OwnerSession sql = new OwnerSession(db)) {
      for (String view : READABLE.keySet()) {
        sql.run("begin; grant select on %s to pg_signal_backend".formatted(view));
        assertThatCode(() -> sql.run("set local role pg_signal_backend; table " + view))
            .as(view)
            .doesNotThrowAnyException();
        sql.run("rollback");
      }
    }
  }

  /** Everybody who can log in is PUBLIC. Views call functions with their reader's rights. */
  @Test
  void publicMayOnlyCallWhatViewsNeed() {
    assertThat(
            db.column(
                """
                select 'function ' || p.proname from pg_proc p
                  cross join lateral aclexplode(coalesce(p.proacl, acldefault('f', p.proowner))) a
                where p.pronamespace = 'escapement'::regnamespace and a.grantee = 0
                union all
                select 'relation ' || c.relname from pg_class c
                  cross join lateral aclexplode(c.relacl) a
                where c.relnamespace = 'escapement'::regnamespace and a.grantee = 0
                union all
                select 'column ' || t.attname from pg_attribute t
                  join pg_class c on c.oid = t.attrelid
                  cross join lateral aclexplode(t.attacl) a
                where c.relnamespace = 'escapement'::regnamespace and a.grantee = 0
                union all
                select 'schema' from pg_namespace n cross join lateral aclexplode(n.nspacl) a
                where n.nspname = 'escapement' and a.grantee = 0
                """))
        .as("what PUBLIC may; a new function needs 'revoke all on function ... from public'")
        .containsExactlyInAnyOrder(
            "function internal_state",
            "function internal_status",
            "function internal_task_is",
            "function internal_record_target");
  }

  @Test
  void everyFunctionPinsItsSearchPath() {
    assertThat(
            db.column(
                """
                select proname from pg_proc p
                where pronamespace = 'escapement'::regnamespace
                  -- a body in SQL's own syntax holds what it found when it was made
                  and prosqlbody is null
                  and (proname <> 'internal_reset_session' or prosecdef) -- it resets the path
                  and (prokind <> 'p' or prosecdef) -- it could not commit
                  and not exists (select from unnest(p.proconfig) s
                                  where s = 'search_path=escapement, pg_temp')
                """))
        .as("functions without: set search_path = escapement, pg_temp")
        .isEmpty();
  }

  @Test
  void whatRolesCallRunsWithItsOwnersRights() {
    assertThat(
            db.column(
                "select proname from pg_proc"
                    + " where pronamespace = 'escapement'::regnamespace and not prosecdef"
                    // read nothing, and are parts of views
                    + " and proname not in ('idempotency_key', 'status_of', 'internal_state', 'internal_status')"
                    // commits, and calls only what its caller may
                    + " and proname <> 'await_result'"
                    // reads and clears a setting of the caller
                    + " and proname <> 'internal_take_wake_ups'"
                    // resets the caller's role
                    + " and proname <> 'internal_reset_session'"
                    // ends only the caller's own sessions
                    + " and proname not in ('worker_fetch', 'internal_worker_prefetch')"
                    // creates roles, which an operator must not be able to do
                    + " and proname <> 'setup_application'"))
        .as("functions that are not security definer")
        .doesNotContainAnyElementsOf(FUNCTIONS.keySet());
  }

  /** The controls: the owner may, and a function made in the usual way would be seen. */
  @Test
  void theOwnerMayAndAnOpenDoorIsSeen() throws SQLException {
    roles = Set.of(READER);
    db.execute("delete from escapement.effect");
    db.execute("create function escapement.open_door() returns int language sql return 1");
    assertThatThrownBy(this::eachRoleCallsItsFunctionsAndNoOther)
        .hasMessageContaining("READER may call open_door");
    assertThatThrownBy(this::publicMayOnlyCallWhatViewsNeed).hasMessageContaining("open_door");
    db.execute("grant select on escapement.task to escapement_reader");
    assertThatThrownBy(this::eachRoleReadsItsViewsAndNothingElse)
        .hasMessageContaining("READER may read task");
    db.execute("grant update (state) on escapement.task to escapement_dispatcher");
    assertThatThrownBy(this::nobodyHoldsAnyOtherPrivilege)
        .hasMessageContaining("escapement_dispatcher UPDATE task");
  }

  private static boolean may(Map<String, Set<Role>> list, String name, Role role) {
    return list.getOrDefault(name, NOBODY).contains(role);
  }

  private List<String> relations(String kinds) {
    return db.column(
        "select relname from pg_class where relnamespace = 'escapement'::regnamespace"
            + " and relkind in ("
            + kinds
            + ")");
  }

  private interface Attempts {
    void make(Role role, Attempt attempt) throws SQLException;
  }

  /** Logs in as somebody who has this role and is nothing else. */
  private void asEachRole(Attempts attempts) throws SQLException {
    for (Role role : roles) {
      String login = "login_of_" + role.sqlName();
      db.execute(
          """
          do $$ begin
            create role %1$s login in role %2$s;
          exception when duplicate_object then null;
          end $$
          """
              .formatted(login, role.sqlName()));
      try (Connection connection = DriverManager.getConnection(db.config().url(), login, login);
          Statement s = connection.createStatement()) {
        connection.setAutoCommit(false);
        s.execute("set statement_timeout = '20s'");
        attempts.make(role, new Attempt(connection, s));
        connection.rollback();
      }
    }
  }

  /** Tries statements and leaves nothing of them behind. */
  private record Attempt(Connection connection, Statement statement) {

    /** The SQLSTATE of the statement's failure; null: it works. */
    @Nullable String stateOf(String sql) throws SQLException {
      Savepoint before = connection.setSavepoint();
      try {
        statement.execute(sql);
        return null;
      } catch (SQLException e) {
        return e.getSQLState();
      } finally {
        connection.rollback(before);
      }
    }
  }
}
