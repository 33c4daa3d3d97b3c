-- The limits over all dispatchers, and what is used of them.
create or replace view escapement.dispatch_limits as
  select scope, name, concurrency, rate, per, burst,
         case when concurrency is not null then cardinality(tasks) end as running,
         floor(tokens)::int as tokens, reached,
         case when tokens < 1 then at + make_interval(secs => (1 - tokens) / per_second) end
           as next_token_at,
         source as declared_by, changed_at
  from escapement.limit_state;
grant select on escapement.dispatch_limits to escapement_operator, escapement_reader;

-- A limit in words, like "the limit of kind sms (5 at once, 100 per 00:00:01)".
create or replace function escapement.limit_text(s escapement.limit_state) returns text
language sql stable
return format('the limit of %s %s (%s)', s.scope, s.name,
  concat_ws(', ', s.concurrency || ' at once', s.rate || ' per ' || s.per));

-- The lanes whose tasks are late because of a limit, not for lack of dispatchers.
create or replace function escapement.reached_lanes() returns escapement.lane[]
language sql stable set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off
as $$
  select array(select lane_of(scope, name) from limit_state where reached);
$$;

-- The reached limits for which due tasks wait, at most a hundred, and the due time of the oldest task.
-- Costs one index look-up per reached limit and route.
create or replace function escapement.limit_backlogs()
returns table (state escapement.limit_state, due_since timestamptz)
language sql stable set search_path = escapement, pg_temp
  set enable_seqscan = off set enable_sort = off set jit = off
as $$
  select s, d.since
  from limit_state s cross join lateral (
    select min(t.due_at) as since
    from route r, due_times(r, case when s.scope = 'tenant' then s.name end, '-infinity', now(), 1) t
    where s.reached and in_lane(lane_of(s.scope, s.name), s.name, r.kind, r.channel)) d
  where d.since is not null
  order by d.since limit 100;
$$;

-- The rows of problems() about limits.
create or replace function escapement.limit_problems()
returns table (problem text, subject text, since timestamptz, detail text, next_step text)
language sql stable set search_path = escapement, pg_temp as $$
  select 'LIMIT_REACHED', (state).scope || ' ' || (state).name, due_since,
         'due tasks wait for ' || limit_text(state),
         'if they should not, raise it with set_dispatch_limit(): table escapement.dispatch_limits;'
  from limit_backlogs() where due_since < now() - interval '10 seconds';
$$;

-- The rows of figures() about limits.
create or replace function escapement.limit_figures()
returns table (metric text, help text, labels text[], value double precision)
language sql stable set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off
as $$
  with used as materialized (
    -- A fraction of a token can't start a task.
    select scope, name,
           greatest(cardinality(tasks)::double precision / concurrency, 1 - floor(tokens) / burst) as share
    from limit_state order by share desc limit 100
  )
  select 'limit.wait.seconds', 'Lateness of the oldest task that waits for a limit',
         array['scope', scope, 'name', name], max(seconds)
  from (select (state).scope, (state).name, date_part('epoch', now() - due_since) as seconds
        from limit_backlogs()
        union all
        select scope, name, 0 from used) waits
  group by scope, name
  union all
  select 'limit.used.ratio', 'Used share of a limit''s concurrency or burst, whichever is larger',
         array['scope', scope, 'name', name], share
  from used;
$$;

-- The rows of audit() about limits. After a limit was set or lowered, more tasks than its
-- concurrency may run, but none of them may have been claimed since. This is checked once the
-- limit's list of tasks is complete.
create or replace function escapement.limit_violations() returns table (invariant text, detail text)
language sql stable set search_path = escapement, pg_temp
  set enable_bitmapscan = off set jit = off
as $$
  with running as materialized (
    select n.scope, n.name, array_agg(t.lease_until) as leases, max(t.claimed_at) as last_claim
    from task t, lateral (values ('tenant', t.tenant), ('kind', t.kind), ('channel', t.channel)) n(scope, name)
    where t.state = 'CLAIMED' and state_of(t) = 'CLAIMED' group by n.scope, n.name
  )
  (select 'I14', format('%s tasks are leased under %s, which lists %s', leased, limit_text(s),
            cardinality(s.tasks))
   from running r, lateral (select * from limit_state where scope = r.scope and name = r.name offset 0) s,
     lateral (select count(*) as leased from unnest(r.leases) until where until > s.at) c
   where s.exact_since is not null and s.concurrency is not null
     and (leased <> cardinality(s.tasks)
          or leased > s.concurrency and r.last_claim >= greatest(s.exact_since, s.changed_at))
   limit 100)
  union all
  (select 'I14', format('the limit of %s %s has %s rows of use, with %s tokens of %s', l.scope,
            l.name, u.found, coalesce(u.tokens::text, 'no'), coalesce(l.burst::text, 'none'))
   from dispatch_limit l cross join lateral (
     select count(*) as found, min(tokens) as tokens from limit_use where limit_id = l.id) u
   where u.found <> 1 or (u.tokens is null) <> (l.burst is null) or u.tokens not between 0 and l.burst
   limit 100);
$$;

-- Why a due task waits, for history(); null unless one of its limits is reached.
create or replace function escapement.limit_wait(t escapement.task) returns text
language sql stable set search_path = escapement, pg_temp as $$
  select 'waits for ' || string_agg(limit_text(s), ' and ' order by s.scope)
  from task_limits(array[t]) s where s.reached;
$$;
