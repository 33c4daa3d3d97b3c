-- Stores when the transactions of running handlers began, so that old_transactions() can name their
-- tasks. Dispatchers call it for slow handlers only, on another connection. It skips locked tasks.
create or replace function escapement.internal_note_transactions(p_tasks bigint[], p_attempts int[],
  p_began timestamptz[]) returns void
language plpgsql security definer set search_path = escapement, pg_temp
  -- no plans with scans of whole tables; see docs/decisions/0010
  set enable_seqscan = off set jit = off set plan_cache_mode = force_generic_plan
as $$
begin
  p_tasks := granted_tasks(p_tasks);
  update task t set transaction_began = p_began[array_position(p_tasks, t.id)]
  where t.id = any(array(
    select held.id from unnest(p_tasks, p_attempts) u(task, attempt), lateral (
      select id from task where id = u.task and attempt = u.attempt and lease_until > clock_timestamp()
      for update skip locked) held));
end $$;
grant execute on function escapement.internal_note_transactions to escapement_dispatcher;

-- The transactions that block vacuum. That of a handler with a lease is found by the time of its
-- beginning, or by the name of a worker's session, which is its token.
create or replace function escapement.old_transactions()
returns table (subject text, since timestamptz, detail text, next_step text)
language plpgsql stable set search_path = escapement, pg_temp set enable_seqscan = off set jit = off as $$
declare
  c_effect constant text := 'blocks vacuum, which slows down the ledger, and may lock limits';
  s record;
  h record;
begin
  for s in
    select pid, xact_start, usename, application_name from pg_stat_activity
    -- Without the right pg_read_all_stats, the schema's owner sees the transaction but not its time.
    where coalesce(xact_start < now() - interval '10 seconds', age(backend_xmin) > 100000)
      and (backend_xmin is not null or backend_xid is not null)
      and datname = current_database() and pid <> pg_backend_pid()
      and backend_type = 'client backend'
  loop
    subject := s.pid;
    since := s.xact_start;
    select t.id, t.kind, t.others, i.namespace, i.event_id, (select timeout from kind where name = t.kind) into h
    from (select id, kind, intent_id, count(*) over () - 1 as others from task
          where state = 'CLAIMED' and lease_until > now()
            and (transaction_began = s.xact_start and transaction_began >= claimed_at
                 or s.application_name = concat_ws(':', 'escapement', id, attempt, to_micros(claimed_at)))
          order by 1 limit 1) t
      join intent i on i.id = t.intent_id;
    if found then
      detail := format('the handler of task %s%s of kind %s has a long transaction; it %s', h.id,
        ' and ' || nullif(h.others, 0) || ' more', h.kind, c_effect);
      next_step := format('it ends at the kind''s timeout of %s at the latest; split such work into shorter'
        ' tasks. See this one: escapement show %s %s', setting_time(h.timeout), shell_word(h.namespace),
        shell_word(h.event_id));
    else
      detail := format('a transaction of %s (%s) %s', s.usename,
        coalesce(nullif(s.application_name, ''), 'without a name'), c_effect);
      next_step := format('end it if that is safe: select pg_terminate_backend(%s);', s.pid);
    end if;
    return next;
  end loop;
end $$;
