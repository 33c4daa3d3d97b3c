-- Ends the wait of some tenants' stored lanes, because their limits may have room. The end of a task
-- matters only to a concurrency limit. It waits for no lock.
create or replace function escapement.wake_lanes(p_tenants text[], p_ended boolean) returns void
language plpgsql set search_path = escapement, pg_temp set enable_seqscan = off set enable_sort = off set jit = off as $$
begin
  update stored_lane set turn = clock_timestamp() where ctid = any(array(
    select s.ctid from unnest(p_tenants) t(name) cross join lateral (
      select ctid from stored_lane where tenant = t.name and turn > now() order by turn for update skip locked) s
    where not p_ended or current_setting('transaction_isolation') = 'read committed'
      and (select concurrency from dispatch_limit where scope = 'tenant' and name = t.name) > 0));
end $$;
