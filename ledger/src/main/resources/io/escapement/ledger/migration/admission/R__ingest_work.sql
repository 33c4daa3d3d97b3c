-- Says which of ingest's periodic calls may have work, so that an idle process makes one call
-- instead of all:
--   requests   decide_enqueued(), with the snapshot p_since, or advance_keys()
--   schedules  fire_schedules(), now or within ten seconds
--   behind     partitions_behind(), or internal_record_sources() now or within a second
--   commands   run_stored_command()
create or replace function escapement.internal_ingest_work(p_since text, out requests boolean,
  out schedules boolean, out behind boolean, out commands boolean)
language plpgsql security definer set search_path = escapement, pg_temp
  -- see docs/decisions/0010
  set enable_sort = off set enable_incremental_sort = off set plan_cache_mode = force_generic_plan
  set jit = off
as $$
declare
  c_since constant pg_snapshot := past_snapshot(p_since, pg_current_snapshot());
begin
  -- A snapshot from the future must be replaced before the server's transaction ids reach it.
  select p_since is not null and c_since is null
           or exists (select from new_enqueued(c_since, 1)) or exists (select from pending_key_events())
           or (select true from enqueued where waiting order by tenant, id limit 1) is not null,
         coalesce((select wake_at from schedule where wake_at is not null order by wake_at limit 1)
                    <= schedule_clock() + interval '10 seconds', false),
         exists (select from partitions_behind())
           or exists (select from record_source_checks() where check_at < now() + interval '1 second'),
         (select true from stored_command where run_at <= now() order by run_at limit 1) is not null
    into requests, schedules, behind, commands;
end $$;
grant execute on function escapement.internal_ingest_work to escapement_ingest;
