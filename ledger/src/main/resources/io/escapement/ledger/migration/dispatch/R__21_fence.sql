-- Only dispatchers of earlier versions call this, during an upgrade.
--
-- Begins a completing transaction: locks the task and renews its lease. Answers HELD, LOST (the
-- lease has expired or the task was claimed again) or CANCEL_REQUESTED (the lease is renewed, but a
-- completion will not count).
create or replace function escapement.fence(p_task bigint, p_attempt int) returns text
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  c_task constant bigint := (granted_tasks(array[p_task]))[1];
  v_task task%rowtype;
begin
  select * into v_task from task
    where id = c_task and attempt = p_attempt and lease_until is not null for update;
  perform announce('renew ' || v_task.queue); -- see still_leased()
  if v_task.id is null or v_task.lease_until <= clock_timestamp() then
    return 'LOST';
  end if;
  update task t
  set lease_until = greatest(t.lease_until,
        least(clock_timestamp() + k.lease, t.claimed_at + k.timeout))
  from kind k
  where t.id = p_task and t.attempt = p_attempt and k.name = t.kind;
  return case when v_task.cancel_requested then 'CANCEL_REQUESTED' else 'HELD' end;
end $$;
revoke all on function escapement.fence from public;
grant execute on function escapement.fence to escapement_dispatcher;
