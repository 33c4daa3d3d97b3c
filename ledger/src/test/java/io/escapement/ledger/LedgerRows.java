package io.escapement.ledger;

import io.escapement.ledger.ModelOwners.Application;
import io.escapement.ledger.admission.IngestLedger;
import io.escapement.ledger.dispatch.DispatchLedger;
import io.escapement.ledger.outbox.OutboxEvent;
import io.escapement.ledger.outbox.OutboxRow;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A ledger whose rows can be read as {@link LedgerModel#lines} writes them, emptied, and moved into
 * the past, which is how time passes. One thread. Its SQL also runs on {@link
 * ReleasedLedger#FORMAT_3}.
 */
final class LedgerRows implements AutoCloseable {

  private static final String LINES =
      """
      with labelled as (
        select t.*, i.namespace || '|' || i.event_id || '|' || t.channel || repeat('+',
          (row_number() over (partition by i.id, t.channel order by t.id))::int - 1) as label
        from escapement.task t join escapement.intent i on i.id = t.intent_id
        order by t.due_at, t.id
      )
      select null::bigint as id, to_char(clock_timestamp() at time zone 'UTC',
               'YYYY-MM-DD"T"HH24:MI:SS.US"Z"') as label, null as line
      union all
      select t.id, t.label,
             concat_ws(' ', 'task', t.label, t.queue,
               t.state || case when t.uncertain then ' uncertain' else '' end
                 || case when t.cancel_requested then ' cancel' else '' end,
               'attempt ' || t.attempt || ', tries ' || t.tries_left || ', due',
               public.ticks(t.due_at),
               'for ' || coalesce(t.action::text, '-') || ' by ' || coalesce(t.lease_owner, '-')
                 || ' until ' || public.ticks(t.lease_until),
               'sent ' || public.ticks(t.first_sent_at),
               'expires ' || public.ticks(t.expires_at))
      from labelled t
      union all
      select null, null,
             concat_ws(' ', 'attempt', t.label, a.number, coalesce(a.worker, '-'), a.action,
               a.outcome, coalesce(a.late_outcome, '-'))
      from escapement.attempt a join labelled t on t.id = a.task_id
      union all
      select null, null, concat_ws(' ', 'detail', t.label, a.detail)
      from escapement.attempt a join labelled t on t.id = a.task_id where a.outcome = 'REPLACED'
      union all
      select null, null, concat_ws(' ', 'follower', t.label, public.ticks(escapement.withheld_due(t.id)))
      from labelled t where t.state = 'SCHEDULED' and t.due_at is null
      union all
      select null, null, concat_ws(' ', 'effect', t.label, e.attempt)
      from escapement.effect e join labelled t on t.id = e.task_id
      union all
      select null, null,
             concat_ws(' ', 'intent', i.namespace || '|' || i.event_id, i.tenant, i.kind,
               i.task_count, public.ticks(i.accepted_at), public.ticks(i.last_issued_at))
      from escapement.intent i
      union all
      select null, null,
             format('budget ''%s'' %s tasks %s bytes of %s tasks %s bytes, '
                 || 'reserved %s tasks %s bytes, weight %s', b.tenant,
               b.used_tasks - s.tasks, b.used_bytes - s.bytes, b.max_tasks, b.max_bytes,
               b.reserved_tasks, b.reserved_bytes, b.weight)
      from escapement.budget b cross join lateral (
        select coalesce(sum(tasks), 0) as tasks, coalesce(sum(bytes), 0) as bytes
        from escapement.release_slip r
        where r.tenant is not null and b.tenant in ('', r.tenant)) s
      union all
      select null, null,
             concat_ws(' ', 'preference', p.tenant || '|' || p.subject || '|' || p.channel,
               p.enabled::text, p.address, p.version)
      from escapement.preference p
      union all
      select null, null, concat_ws(' ', 'pause', p.scope, p.name)
      from escapement.pause p
      union all
      select null, null, concat_ws(' ', 'enqueued', e.id, public.ticks(e.due_at))
      from escapement.enqueued e where not to_jsonb(e) @> '{"cancelled": true}'
      union all
      select null, null,
             concat_ws(' ', 'schedule', s.name,
               case when s.paused_at is null then 'active' else 'paused' end, 'skipped', s.skipped,
               'last', coalesce(s.last_id, '-'))
      from escapement.schedule s
      union all
      select null, null,
             format('limit %s %s running %s, sixths of tokens %s', l.scope, l.name,
               case when l.concurrency is null then '-' else cardinality(l.tasks)::text end,
               coalesce(round(l.tokens * 6)::text, '-'))
      from escapement.limit_state l
      union all
      select 0, o.events, 'outbox ' || o.id
      from escapement.outbox o where o.id > ?
      """;

  final TestLedger db;

  /** Then tasks are claimed only by their ids. */
  boolean isReleased;

  final IngestLedger ingest;
  final DispatchLedger dispatcher;
  final TestOperator operator;
  final OwnerSession application;
  final OwnerSession blocker;
  private final Map<Application, DispatchLedger> workers = new EnumMap<>(Application.class);
  private final Connection owner;
  private final PreparedStatement lines;
  private final PreparedStatement pass;
  private final PreparedStatement switchOn;
  private final PreparedStatement budgetDeltas;
  private final Map<String, KindDefinition> kinds = new HashMap<>();
  private Map<String, Long> ids = Map.of();
  private final List<String> told = new ArrayList<>();
  private long lastOutbox;
  private int emptied;
  private Instant clock = Instant.EPOCH;

  LedgerRows(TestLedger db) throws SQLException {
    this.db = db;
    ingest = db.ingest();
    dispatcher = db.dispatcher();
    operator = db.operator();
    application = new OwnerSession(db);
    blocker = new OwnerSession(db);
    application.run("set lock_timeout = '10s'");
    db.execute(
        """
      create function public.ticks(t timestamptz) returns text language sql stable
      return coalesce(round(extract(epoch from t - clock_timestamp()) / 600)::text, '-');

      create function public.pass(ticks int) returns void language plpgsql as $$
      declare
        step constant interval := ticks * interval '10 minutes';
      begin
        update escapement.task set due_at = due_at - step, claimed_at = claimed_at - step,
          lease_until = lease_until - step, first_sent_at = first_sent_at - step,
          expires_at = expires_at - step;
        update escapement.enqueued set due_at = due_at - step, enqueued_at = enqueued_at - step;
        update escapement.operator_action set at = at - step where action = 'cancel';
        update escapement.intent set issued_at = issued_at - step,
          last_issued_at = last_issued_at - step, accepted_at = accepted_at - step;
        update escapement.attempt set due_at = due_at - step, claimed_at = claimed_at - step,
          finished_at = finished_at - step, late_at = late_at - step;
        update escapement.effect set created_at = created_at - step;
        update escapement.keyed_task set due_at = due_at - step, next_due_at = next_due_at - step,
          head_since = head_since - step, waits_since = waits_since - step;
        update escapement.limit_use set refilled_at = refilled_at - step, taken_at = taken_at - step,
          full_at = full_at - step, counted_at = counted_at - step;
        update escapement.ledger set clock_ahead = clock_ahead + step;
      end $$;

      -- A key depends on issued_at, which pass() moves.
      do $$ begin
        execute replace(pg_get_functiondef('escapement.idempotency_key'::regproc),
          'EXTRACT(epoch FROM issued_at)', '(extract(epoch from issued_at)'
            || ' + (select extract(epoch from l.clock_ahead) from escapement.ledger l))');
      end $$;

      -- After a truncation, all sessions plan anew. Without any, dead rows pile up.
      create function public.empty_ledger(compact boolean) returns void language plpgsql as $$
      declare
        name text;
      begin
        foreach name in array '{intent, task, attempt, effect, release_slip, outbox,
          operator_action, preference, pause, task_end}'::text[]
        loop
          execute case when compact then 'truncate' else 'delete from' end || ' escapement.' || name;
        end loop;
        delete from escapement.route where kind in (select kind from escapement.kind_declaration);
        with declared as (delete from escapement.kind_declaration returning kind)
        delete from escapement.kind k where k.name in (table declared);
        foreach name in array '{enqueued, cancelled_request, deferred, stored_command, schedule,
          dispatch_limit, keyed_task, key_slip, kind_grant, source_grant, application_login,
          stored_lane, worker_cursor, process}'::text[]
        loop
          continue when to_regclass('escapement.' || name) is null;
          execute 'delete from escapement.' || name;
        end loop;
        update escapement.kind set key_mode = null, key_group = null, max_wait = null
        where key_mode is not null;
        delete from escapement.budget where tenant <> '';
        update escapement.budget set used_tasks = 0, used_bytes = 0, reserved_tasks = 0,
          reserved_bytes = 0, unused_tasks = 0, unused_bytes = 0;
        update escapement.retention set next_intent = 0;
      end $$;

      update escapement.ledger set replay_window = %d * interval '10 minutes',
        max_payload_bytes = %d, default_tenant_tasks = %d, default_tenant_bytes = %d;
      """
            .formatted(
                LedgerModel.WINDOW_TICKS,
                LedgerModel.MAX_VALUE_BYTES,
                ModelBudgets.DEFAULT.limit().tasks(),
                ModelBudgets.DEFAULT.limit().bytes()));
    owner = db.connection();
    Sql.execute(owner, "set plan_cache_mode = force_generic_plan");
    lines = owner.prepareStatement(LINES);
    switchOn =
        owner.prepareStatement(
            "insert into escapement.preference (tenant, subject, channel, address, enabled, version)"
                + " values (?, ?, ?, ?, true, 1)");
    budgetDeltas = owner.prepareStatement("select count(*) from escapement.release_slip");
    pass = owner.prepareStatement("select public.pass(?)");
  }

  /** On the SQL of release 0.3.0. */
  static LedgerRows released() throws IOException, SQLException {
    TestLedger db = TestLedger.createEmpty();
    ReleasedLedger.FORMAT_3.restore(db.config());

    db.execute(
        """
        -- Its kinds have leases that are too short for the model's channels.
        update escapement.kind set channels = '{local}';
        delete from escapement.task;
        -- What today's Java calls, passes and reads.
        alter type escapement.claim_answer add attribute baggage text;
        create type public.refusal as (task_id bigint, reason text, state escapement.task_state, tenant text,
          kind text, channel text, due_at timestamptz, lost_leases int, spare_tries int, limit_scope text,
          retry_micros bigint, slot int);
        create function escapement.internal_claim_tasks(owner text, waiter text, tasks bigint[], kinds text[],
          channels text[], max_lost int) returns table (leased escapement.claim_answer, refused public.refusal)
        language sql as $$
          select case when answer = 'CLAIMED' then
            jsonb_populate_record(a, jsonb_build_object('timeout_micros', coalesce(timeout_micros, lease_micros))) end,
            case when answer <> 'CLAIMED' then
            (task_id, case when limit_scope is null then answer else 'LIMITED' end, state, tenant, kind, channel,
             due_at, attempt, tries_left, limit_scope, retry_micros, slot)::public.refusal end
          from escapement.claim(owner, kinds, tasks, channels, max_lost, waiter) a $$;
        do $$ declare admit constant text := pg_get_functiondef('escapement.admit'::regproc); begin
          drop function escapement.admit;
          execute replace(admit, 'DEFAULT false)', 'DEFAULT false, p_baggage text[] DEFAULT null)');
        end $$
        """);
    LedgerRows rows = new LedgerRows(db);
    rows.isReleased = true;
    return rows;
  }

  /** A claim's cursor as it is once its next search from the oldest task on is due. */
  String withoutWait(String cursor) {
    return application
        .run(
            "select jsonb_populate_record($c$%s$c$::claim_cursor, '{\"rewind_at\": null}')"
                .formatted(cursor))
        .getFirst();
  }

  /** With an application's login; null may claim all kinds. */
  DispatchLedger dispatcher(@Nullable Application worker) {
    return worker == null
        ? dispatcher
        : workers.computeIfAbsent(
            worker,
            w ->
                new DispatchLedger(
                    LedgerConfig.of(db.config().url(), w.login(), w.login()).withPoolSize(1),
                    new SimpleMeterRegistry()));
  }

  /** Takes all key events, and those that this leaves. Returns the tasks that got a due time. */
  List<Long> advanceKeys(int limit) {
    List<Long> promoted = new ArrayList<>();
    // The events of locked tasks come back for ever.
    for (int round = 0; round < 3; round++) {
      for (long left = application.number("select count(*) from key_slip");
          left > 0;
          left -= limit) {
        application
            .run("select task_id from advance_keys(" + limit + ") offset 1")
            .forEach(id -> promoted.add(Long.parseLong(id)));
      }
    }
    return promoted;
  }

  /** Every row as text, sorted. */
  List<String> read() {
    Map<String, Long> found = new LinkedHashMap<>();
    List<String> all = new ArrayList<>();

    try {
      lines.setLong(1, lastOutbox);
    } catch (SQLException e) {
      throw new IllegalStateException("reading rows", e);
    }
    try (ResultSet rows = lines.executeQuery()) {
      while (rows.next()) {
        String line = rows.getString(3);
        String label = rows.getString(2);
        if (line == null) {
          clock = Instant.parse(label);
        } else if (line.startsWith("outbox ")) {
          lastOutbox = Math.max(lastOutbox, Long.parseLong(line.substring(7)));
          tell(label);
        } else {
          all.add(line);
        }
        if (line != null && label != null && rows.getLong(1) > 0) {
          found.put(label, rows.getLong(1));
        }
      }
    } catch (SQLException e) {
      throw new IllegalStateException("reading rows", e);
    }
    ids = found;
    all.sort(null);
    return all;
  }

  private void tell(String events) {
    for (OutboxEvent event : OutboxRow.parse(events)) {
      if (event instanceof OutboxEvent.Outcome o) {
        told.add(o.namespace() + "|" + o.id() + "|" + o.channel() + " " + o.change());
      }
    }
  }

  /** What outcome events have told; whoever reads it takes it away. */
  List<String> told() {
    return told;
  }

  /** The ids of the tasks that were read last, by the model's names, in the order of due times. */
  Map<String, Long> ids() {
    return ids;
  }

  /** The database's clock when rows were read last. */
  Instant clock() {
    return clock;
  }

  /** Defines a kind, unless it is defined so already. */
  void define(KindDefinition kind) {
    if (!kind.equals(kinds.put(kind.name(), kind))) {
      operator.defineKind(kind, "model");
    }
  }

  /** As a first preference; many at once would take long by the front door. */
  void switchOn(Preference preference) {
    try {
      switchOn.setString(1, preference.tenant());
      switchOn.setString(2, preference.subject());
      switchOn.setString(3, preference.channel());
      switchOn.setString(4, preference.address());
      switchOn.execute();
    } catch (SQLException e) {
      throw new IllegalStateException("switching a channel on", e);
    }
  }

  /** How many budget deltas are not applied. */
  long budgetDeltas() {
    try (ResultSet row = budgetDeltas.executeQuery()) {
      row.next();
      return row.getLong(1);
    } catch (SQLException e) {
      throw new IllegalStateException("counting budget deltas", e);
    }
  }

  /** Moves everything into the past. */
  void pass(long ticks) {
    try {
      pass.setInt(1, (int) ticks);
      pass.execute();
    } catch (SQLException e) {
      throw new IllegalStateException("passing time", e);
    }
  }

  /** Forgets everything but definitions and limits. */
  void empty() {
    try (Statement statement = owner.createStatement()) {
      statement.execute("select public.empty_ledger(" + (++emptied % 10 == 0) + ")");
    } catch (SQLException e) {
      throw new IllegalStateException("emptying the ledger", e);
    }
    read();
    told.clear();
  }

  @Override
  public void close() throws SQLException {
    workers.values().forEach(DispatchLedger::close);
    owner.close();
    application.close();
    blocker.close();
    db.close();
  }
}
