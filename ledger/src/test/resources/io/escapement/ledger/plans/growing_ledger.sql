-- For GrowingLedgerPlanPostgresTest and ConsolePlanPostgresTest.
set search_path = escapement, public;

-- Definitions are few, and may be read whole.
create table public.measured as
select oid as relation, relname::text as name from pg_class
where relnamespace = 'escapement'::regnamespace and relkind in ('r', 'i')
  and relname !~ '^(kind|channel|route|ledger|pause)(_pkey)?$';
grant select on public.measured to public;

-- The tasks of these requests, found without disturbing what is measured.
create function public.tasks(variadic ids text[]) returns bigint[] language sql stable security definer
set enable_seqscan = off set jit = off as $$
  select array(select (select first_task from intent where namespace = '/s' and event_id = i)
               from unnest(ids) i);
$$;
create function public.task(id text) returns bigint language sql stable return (tasks(id))[1];

create function public.token(id text) returns text language sql stable security definer
set enable_seqscan = off set jit = off as $$
  select concat_ws(':', 'escapement', id, attempt, to_micros(claimed_at)) from task where id = task($1);
$$;

create function public.topic() returns uuid return '00000000-0000-0000-0000-000000000001'::uuid;
create function public.slots() returns int[] return array(select generate_series(0, 255));

-- Admits requests from Kafka that were due a second ago and are a minute old.
create function public.admit_late(kind text, tenant text, variadic ids text[]) returns bigint
language sql as $$
  select count(*)
  from (select array_agg(1) as ones, array_agg(0::bigint) as offsets, array_agg(null::text) as nulls,
               array_agg('/s'::text) as sources, array_agg(tenant) as tenants,
               array_agg(kind) as kinds, array_agg('anna'::text) as subjects,
               array_agg(to_micros(now()) - 60000000) as issued,
               array_agg(to_micros(now()) - 1000000) as due, array_agg('x'::bytea) as data
        from unnest(ids)) r,
    admit('{requests}', array[topic()], '{0}', '{1}', '{1}', null, ones, offsets, nulls, nulls, sources,
      ids, tenants, kinds, subjects, issued, due, null, null, nulls, data, data, p_defer => true);
$$;

create function public.send_command(id text, type text, data json) returns text language sql as $$
  select decision from command('requests', topic(), 0, 1, 1, 0, null, null, '/s', id, type, data::text,
    '', '', now(), null, null, true);
$$;

-- A claim without a search, by a dispatcher with two free handlers.
create function public.claim_from(hinted bigint[] default '{}', tenants text[] default '{}',
  lanes due_lane[] default '{}', stored boolean default false, ended text[] default '{}', tasks int default 2)
returns bigint language sql as $$
  select count((leased).task_id) from internal_claim('w', 'w', 'default', null, null, '{}',
    (tasks, 2, null, null, null, null, null, null)::claim_room,
    (lanes, stored, null, null, null, null, null, null, null, null, null, null)::claim_cursor, false,
    hinted, tenants, array_fill(0::bigint, array[cardinality(tenants)]), ended);
$$;

-- The tenant '' stands for a whole route.
create function public.due_lane_of(tenant text, kind text) returns due_lane[] language sql
return array[new_lane(tenant, kind, 'local', '-infinity')];

-- Fails if a call has not done what it is measured for.
create function public.expect(done boolean) returns void language plpgsql as $$
begin
  assert done;
end $$;

create function public.compat_claim_next(tenant text, kind text) returns bigint language sql as $$
  select count(*) from internal_claim_next('w', 'w', 'default', null, null, '{}', null, '{}', 2, '{}', '{}',
    array[tenant, 'idle'], array[kind, kind], '{local,local}', '{0,0}', tasks('due'), '{}');
$$;

-- A small ledger with a task in each state. The id of a request names its state.
create procedure public.seed() language plpgsql as $$
begin
  perform setval('task_id', 1000000000), set_tenant('acme'), set_tenant('big'), set_tenant('full', 1),
    define_channel('mail', 'QUERYABLE', '1 s', '1 s'), define_kafka_channel('kafka', '{topic}');
  perform define_kind(k, p_lease => '1 hour', p_timeout => '1 hour', p_publish_result => true)
  from unnest('{work,bulk,ordered,latest,limited,shop.job,other}'::text[]) k;
  perform define_kind('call', p_channels => '{mail}'), define_kind('note', p_routing => 'PREFERENCE'),
    define_kind('moved', 'lost'), define_kind('moved', 'default'),
    set_key_mode('ordered', 'ORDERED'), set_key_mode('latest', 'REPLACE', p_max_wait => '1 hour'),
    set_preference('acme', 'anna', 'local', null, true), set_dispatch_limit('kind', 'limited', 1);
  insert into route values ('lost', 'call', 'mail');
  insert into ingest_position (topic_id, partition, topic, position) values (topic(), 0, 'requests', 1);
  insert into source_grant values ('escapement_app', '/s');
  insert into application_login values ('escapement_dispatcher', '/shop'), ('escapement_app', '/shop');
  insert into kind_declaration values ('other', '/shop'), ('shop.job', '/shop');
  insert into kind_grant select login, pattern, true, true, true, source
  from unnest('{escapement_app,escapement_dispatcher}'::name[]) login,
    (values ('wo*', null), ('call', null), ('shop.*', '/shop')) p(pattern, source);

  perform submit('/s', id, 'acme', kind, 'x', 'anna')
  from (values ('work', '{due,due2,running,running2,marked,lost,expired,done,failed,quarantined,retried}'),
               ('call', '{sent,late,parked,unsure}'), ('ordered', '{head,follower,last}'),
               ('latest', '{predecessor}'), ('limited', '{permit,waiter}'), ('note', '{note}'),
               ('other', '{owned}'), ('bulk', '{denied}')) k(kind, ids), unnest(ids::text[]) id;
  perform submit('/s', 'filler', 'full', 'work', 'x'), submit('/s', 'bulk', 'big', 'bulk', 'x'),
    submit('/s', 'timer', 'acme', 'work', 'x', null, now() + interval '2 days');
  perform claim_tasks('w', tasks('running', 'running2', 'marked', 'lost', 'done', 'failed', 'retried', 'sent',
    'late', 'parked', 'unsure', 'head', 'permit', 'owned'));
  perform complete_tasks(tasks('done'), '{1}'), internal_mark(tasks('marked'), '{1}', null, null, null, null),
    quarantine(task('quarantined')), admit_late('work', 'acme', 'deferred');
  perform transition(tasks('failed', 'retried', 'late', 'parked', 'unsure'),
    '{POISONED,LEASE_EXPIRED,LEASE_EXPIRED,LEASE_EXPIRED,TIMEOUT}');
  update task set state = 'FAILED' where id = task('failed');
  update task set due_at = null where id = task('parked');
  update task set due_at = now() where id = task('unsure');
  update task set lease_until = case when id = task('lost') then now() else now() + interval '1 day' end
  where state = 'CLAIMED';
  update task set expires_at = now() where id = task('expired');
  update attempt set late_outcome = 'ACCEPTED', late_at = now() where task_id = task('parked');
  update intent set accepted_at = '2000-01-01Z', last_issued_at = '2000-01-01Z' where event_id = 'done';
  update attempt set finished_at = '2000-01-01Z' where task_id = task('done');

  perform publish('/s', id, 'topic', 'x', 'key') from unnest('{record,record2}'::text[]) id;
  perform define_schedule('/s', name, 'ordered', p_tenant => 'acme', p_subject => name, p_every => '1 hour')
  from unnest('{hourly,idle}'::text[]) name;
  update schedule set next_at = next_at - interval '2 hours', wake_at = wake_at - interval '2 hours',
    done_until = done_until - interval '2 hours' where name = 'hourly';
  perform fire_schedules(10), enqueue('/s', 'held', 'ordered', 'x', 'full', p_subject => 'anna'),
    enqueue('/s', 'held2', 'work', 'x', 'full');
  perform decide_enqueued(null, false, 10);
  update schedule set next_at = last_at, wake_at = last_at, blocked_since = last_at where name = 'hourly';
  update enqueued set enqueued_at = now() - interval '1 hour';
  perform enqueue('/s', 'undecided', 'work', 'x', 'acme'), fold();
  perform advance_keys(10);
  insert into stored_lane values ('default', 'big', 'bulk', 'local', '-infinity', now(), 0);
  insert into reused_id values ('/s', 'reused', 'gone', '2000-01-01Z');
end $$;

-- Adds that many rows of each sort. Their keys come before those of seed(), so a merge join reads them.
create procedure public.grow(size int) language plpgsql as $$
declare
  past constant timestamptz := now() - interval '2 hours';
  future constant timestamptz := now() + interval '2 days';
  first constant bigint := (select count(*) from task) + 1;
begin
  -- Not temporary: a new schema would make all sessions discard their plans.
  create table public.n as
  select n, n::text as name, n * interval '1 ms' as step from generate_series(first, first + size - 1) n;
  create table public.added as
  select 20 * n + nth as id, n, name, sort, tenant, kind, queue, state::task_state, due + step as due, attempt,
         case sort when 'head' then md5(name)::uuid
           when 'follower' then (select key_of(k, 'acme', 'busy-key') from kind k where k.name = 'ordered') end as key
  from n, (values
    (0, 'done', 'acme', 'work', 'default', 'DONE', null, 1),
    (1, 'due', 'acme', 'work', 'default', 'SCHEDULED', past, 0),
    (2, 'head', 'acme', 'ordered', 'default', 'SCHEDULED', future, 0),
    (3, 'follower', 'acme', 'ordered', 'default', 'SCHEDULED', null, 0),
    (4, 'lost', 'acme', 'work', 'lost', 'CLAIMED', past, 1),
    (5, 'expired', 'acme', 'call', 'lost', 'SCHEDULED', past, 1),
    (6, 'quarantined', 'acme', 'work', 'default', 'QUARANTINED', null, 1),
    (7, 'parked', 'acme', 'call', 'default', 'UNKNOWN', null, 1),
    (8, 'deferred', 'acme', 'work', 'default', 'SCHEDULED', null, 0),
    (9, 'bulk', 'big', 'bulk', 'default', 'SCHEDULED', past, 0),
    (10, 'bulk', 'big', 'bulk', 'default', 'SCHEDULED', past, 0)
  ) s(nth, sort, tenant, kind, queue, state, due, attempt);

  insert into intent (id, namespace, event_id, tenant, kind, subject, slot, first_task, task_count, value,
    issued_at, last_issued_at)
  select id, '/s', id, tenant, kind, 'busy-key', 7, id, 1, 'x', past, past from added;
  insert into task (id, intent_id, tenant, kind, channel, queue, slot, bytes, state, due_at, attempt,
    tries_left, action, claimed_at, lease_owner, lease_until, uncertain, first_sent_at, expires_at, key_hash,
    schedule, record_key, record_due)
  select id, id, tenant, kind, case kind when 'call' then 'mail' else 'local' end, queue, 7, 1, state, due,
    attempt, 5, case sort when 'lost' then 'RUN'::task_action end, case sort when 'lost' then due end,
    case sort when 'lost' then 'gone' end, case sort when 'lost' then due end, sort = 'parked',
    case sort when 'parked' then past end, case sort when 'expired' then due end, key,
    case sort when 'head' then array['/s', name] end,
    case sort when 'follower' then (select max(record_key) from task) end,
    case sort when 'follower' then past end
  from added;
  insert into attempt (task_id, number, action, finished_at, outcome)
  select id, 1, 'RUN', past, 'COMPLETED' from added where attempt = 1 and sort <> 'lost';
  insert into effect (task_id, attempt, bytes, queue, xact) select id, 1, '', queue, 3 from added where sort = 'done';
  insert into stored_lane select 'default', name, 'bulk', 'local', past, future + step, 0 from n;
  insert into worker_cursor (workers, expired_until) select md5(name)::uuid, past from n;
  insert into intent_source select '/s', id, id from added where sort = 'done';
  insert into task_end select past + n * interval '1 s', state, tenant, kind, array[id] from added
  where sort = 'done';
  insert into keyed_task (task_id, key_hash, position, due_at, head_since, next_due_at)
  select id, key, id, case sort when 'follower' then past end, case sort when 'head' then past end,
    case sort when 'head' then past end
  from added where key is not null;
  insert into deferred select id, topic(), 0, past + n * interval '1 ms', '/s', id from added
  where sort = 'deferred';
  insert into key_slip (key_hash, replaced) select md5('ended' || name)::uuid, -n from n;
  insert into key_cursor (id, first_xact, open, idle) overriding system value select -n, 0, '{}', false from n;
  insert into enqueued (source, event_id, tenant, kind, value, waiting, key_hash, cancelled, retry_at, failure)
  select '/s', name || sort, case when sort < 3 then 'acme' else 'full' end, 'work', 'x', sort >= 3,
    case sort when 4 then (select max(key_hash) from enqueued) end, sort = 2, case sort when 5 then past end,
    case sort when 5 then 'failed' end
  from generate_series(1, 5) sort, n order by sort;
  insert into stored_command (topic, topic_id, partition, "offset", source, event_id, type, data, target, run_at)
  select 'requests', topic(), 0, -n, '/s', name, 'escapement.cancel', '{"event_id": "none"}', 'none ' || name,
    past + step from n;
  insert into schedule (source, name, kind, tenant, value, recurrence, overlap, missed, declared, created_at,
    done_until, next_at, wake_at, skipped)
  select source, n.name, kind, tenant, value, recurrence, overlap, missed, declared, created_at, past - step,
    past + step, past + step, 1
  from schedule, n where schedule.name = 'idle';
  insert into operator_action (action, target, result, source, event_id)
  select 'cancel', '/s|' || name, 'NOT_FOUND', 'escapement:/s', name from n;
  insert into outbox (id, events) overriding system value select -n, '' from n;
  insert into refusal (enqueued, kind, source, event_id, decision, reason)
  select true, 'bulk', '/s', name, 'invalid', '' from n;
  insert into reused_id select '/s', name, name, '2001-01-01Z' from n;
  insert into preference (tenant, subject, channel, enabled, version) select 'acme', name, 'local', true, 1 from n;
  insert into ingest_position (topic_id, partition, topic, position) select topic(), -n, 'requests', 0 from n;
  insert into timer_count select 'default', 'work', 'local', 'SCHEDULED', minute_of(future) + n * interval '1 min', 1
  from n;
  insert into minute_total select 'bulk', past + step, 1, 1, 1, 1, 1 from n;
  insert into backlog_sample select 'bulk', past + step, 1 from n;
  insert into budget (tenant, max_tasks, max_bytes) select name, 10, 10 from n;
  insert into budget_report select name, 0, 0, 10, 10 from n;
  insert into dispatch_limit (id, scope, name, concurrency) overriding system value
  select -n, 'kind', name, 1 from n;
  insert into limit_use (limit_id) select -n from n;
  insert into kind_declaration select name, name from n;
  insert into application_login select name, name from n;
  insert into kind_grant select name, name, true, true, true from n;
  insert into source_grant select name, name from n;
  drop table n, added;
end $$;

-- Adds definitions that the calls do not need, and rows with many different tenants and sources.
create procedure public.diversify(size int) language sql as $$
  insert into channel (name, contract, timeout) select n, 'OPAQUE', '1 s' from generate_series(1, size) n;
  insert into kind select (jsonb_populate_record(k, jsonb_build_object('name', n::text, 'queue', 'a'))).*
  from kind k, generate_series(1, size) n where k.name = 'work';
  insert into route select 'a', n, 'local' from generate_series(1, size) n;
  insert into pause (scope, name) select 'queue', n from generate_series(1, size) n;
  insert into process (id, part, host, pid, version, seen_at, state, owned, queues, kinds, channels,
    troubles, limits, outages, failing)
  select md5(n::text)::uuid, 'dispatcher', n, n, 'worker', now(), 'RUNNING', 0, '{a}', '{}', '{}', '{}', '{}',
    '{}', '{}'
  from generate_series(1, size) n;
  insert into kind_grant select 'escapement_dispatcher', n, true, true, true from generate_series(1, size) n;
  insert into dispatch_limit (id, scope, name, concurrency) overriding system value
  select -1000000 - n, 'tenant', n, 1 from generate_series(1, size) n;
  insert into enqueued (source, event_id, tenant, kind, value, waiting)
  select repeat(md5(n::text), 8), n, 'full', 'work', 'x', true from generate_series(1, size) n;
$$;

-- Adds the rows that a busy ledger leaves behind: former generations, heads, claims, refusals,
-- duplicates, minutes and turns. The test rolls them back, so they are dead.
create procedure public.add_former_rows(size int) language sql as $$
  insert into budget (tenant, era, max_tasks, max_bytes)
  select tenant, -n, 0, 0 from generate_series(1, size) n, unnest(array['', 'acme']) tenant;
  insert into limit_use (limit_id, era)
  select id, -n from dispatch_limit, generate_series(1, size) n where name = 'limited';
  insert into keyed_task (task_id, key_hash, position, head_since)
  select -row_number() over (), key_of(k, 'acme', 'anna'), 0, now()
  from kind k, generate_series(1, size) where k.name in ('ordered', 'latest');
  insert into task (id, intent_id, tenant, kind, channel, queue, slot, bytes, state, due_at, attempt,
    tries_left, action, claimed_at, lease_owner, lease_until)
  select -n, 0, 'acme', 'work', 'local', 'default', 7, 1, 'CLAIMED', now(), 1, 1, 'RUN', now(), 'gone',
    now() + interval '1 hour'
  from generate_series(1, size) n;
  insert into refusal (id, enqueued, kind, source, event_id, decision, reason) overriding system value
  select -n, false, '', '/s', n, 'invalid', '' from generate_series(1, 3 * size) n;
  insert into enqueued (source, event_id, tenant, kind, value)
  select '/s', 'undecided', 'acme', 'work', 'x' from generate_series(1, size);
  insert into backlog_sample select 'work', to_timestamp(n), 1 from generate_series(1, size) n;
  insert into stored_lane select 'default', 'big', 'bulk', 'local', now(), to_timestamp(n), 0
  from generate_series(1, size) n;
$$;

-- Makes a call with the planner settings of audit(), which is too slow to be called whole.
create procedure public.as_in_audit(call text) language plpgsql
set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off as $$
begin
  execute 'select ' || call;
end $$;
