-- Only dispatchers of earlier versions call this, during an upgrade.
--
-- Begins a completing transaction: locks the task and renews its lease. Returns HELD, LOST (the
-- lease has expired or the task was claimed again) or CANCEL_REQUESTED (the lease is renewed, but a
-- completion will not count).
create or replace function escapement.fence(p_task bigint, p_attempt int) returns text
language plpgsql security definer set search_path = escapement, pg_temp as $$
begin
  perform from task
  where id = (granted_tasks(array[p_task]))[1] and attempt = p_attempt and lease_until is not null for update;
  return (select replace(answer, 'RENEWED', 'HELD') from renew(array[p_task], array[p_attempt]));
end $$;
grant execute on function escapement.fence to escapement_dispatcher;
