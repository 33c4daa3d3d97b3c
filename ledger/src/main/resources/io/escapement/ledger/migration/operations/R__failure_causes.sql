-- The first line of what an attempt reported, without numbers and the hash codes of Java objects, so that equal
-- causes look equal.
create or replace function escapement.cause(p_detail text) returns text
language sql immutable
return regexp_replace(left(regexp_replace(split_part(coalesce(p_detail, ''), chr(10), 1),
  '(?<=@)[0-9a-f]{5,8}\M(?![.-]\w)', 'N', 'g'), 200), '\d+', 'N', 'g');

-- A short name for all failures of a kind and channel with one outcome and cause.
create or replace function escapement.failure_id(p_kind text, p_channel text, p_outcome text,
  p_detail text) returns text
language sql immutable set search_path = escapement, pg_temp as $$
  select left(md5(concat_ws(chr(9), p_kind, p_channel, p_outcome, cause(p_detail))), 6);
$$;

-- The current failures, grouped by cause: the quarantined tasks, and the failed attempts of the
-- last ten minutes, at most 10,000 of each. redrive_all() can redrive the quarantined tasks of a
-- row. Parked calls are in needs_review.
create or replace function escapement.failures()
returns table (failure text, kind text, channel text, outcome text, cause text, quarantined bigint,
  retried bigint, given_up bigint, latest_at timestamptz, latest_source text, latest_id text)
language sql stable security definer set search_path = escapement, pg_temp
  set enable_hashjoin = off set enable_mergejoin = off set jit = off
as $$
  with failed as materialized (
    select t.id, t.intent_id, t.kind, t.channel, t.state, a.outcome, a.detail, a.finished_at
    from (select * from task t where state = 'QUARANTINED' and internal_state(t) = 'QUARANTINED' limit 10000) t
      left join lateral (select * from attempt a where a.task_id = t.id
                         order by a.number desc limit 1) a on true
    union all
    select t.id, t.intent_id, t.kind, t.channel, t.state, a.outcome, a.detail, a.finished_at
    from (select * from attempt
          where finished_at > now() - interval '10 minutes'
            and is_failure(outcome)
          limit 10000) a
      join task t on t.id = a.task_id
    where t.state <> 'QUARANTINED' and internal_state(t) <> 'PARKED'
  )
  select g.failure, g.kind, g.channel, g.outcome, g.cause, g.quarantined, g.retried, g.given_up,
         g.latest_at, i.namespace, i.event_id
  from (
    select failure_id(kind, channel, outcome, detail) as failure, kind, channel, outcome,
           (array_agg(left(split_part(coalesce(detail, ''), chr(10), 1), 200)
                      order by finished_at desc nulls last))[1] as cause,
           count(distinct id) filter (where state = 'QUARANTINED') as quarantined,
           count(distinct id) filter (where state < 'QUARANTINED' or state = 'DONE') as retried,
           count(distinct id) filter (where state > 'QUARANTINED' and state <> 'DONE') as given_up,
           max(finished_at) as latest_at,
           (array_agg(intent_id order by finished_at desc nulls last))[1] as latest_intent
    from failed group by 1, 2, 3, 4
  ) g join intent i on i.id = g.latest_intent
  order by g.quarantined desc, g.retried desc, g.latest_at desc nulls last;
$$;
grant execute on function escapement.failures to escapement_operator, escapement_reader;
