-- Decides a few requests that were enqueued in the transaction p_xact or later, for a claim in the same
-- transaction. write_outbox() keeps their tasks for it.
--
-- Call it before anything else in that transaction, and commit soon: other admissions wait for it. It
-- leaves the requests to ingest if it would have to wait for a lock, and after any error, which ingest
-- then reports.
create or replace function escapement.admit_requests(p_xact bigint) returns void
language plpgsql set search_path = escapement, pg_temp set lock_timeout = '5ms'
  -- with those of internal_claim(), the planner settings of decide_enqueued()
  set enable_hashjoin = on set enable_mergejoin = on set enable_incremental_sort = off set jit = off
as $$
declare
  c_most_requests constant int := 8;
  v_requests enqueued[];
  v_row_ids tid[];
  v_alone boolean := true;
  v_nothing text;
  r record;
begin
  if current_setting('transaction_isolation') <> 'read committed' then
    return;
  end if;
  for r in
    -- A request is alone if no other one may have to be decided first.
    select e as request, e.ctid as row_id, e.key_hash is null
             and (select true from enqueued w where w.waiting and w.tenant = e.tenant order by w.id limit 1) is null
             and not exists (select from enqueued o where o.source = e.source and o.event_id = e.event_id
                               and o.ctid <> e.ctid) as alone
    from enqueued e where not e.waiting and e.xact >= p_xact
    order by e.xact, e.tenant, e.id limit c_most_requests for update skip locked
  loop
    v_requests := v_requests || r.request;
    v_row_ids := v_row_ids || r.row_id;
    v_alone := v_alone and r.alone;
  end loop;
  if v_requests is null then
    return;
  end if;
  v_nothing := set_config('escapement.admitted', '{}', true);
  if v_alone then
    v_nothing := settle_enqueued(v_row_ids, admit_enqueued(v_requests));
  else
    perform decide_enqueued(concat(p_xact, ':', p_xact, ':'), false, c_most_requests);
    perform take_key_events(c_most_requests); -- only then has a task with a key a due time
  end if;
exception when others then
  return;
end $$;
