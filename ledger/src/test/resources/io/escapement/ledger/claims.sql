-- What a dispatcher does, for tests in SQL. These functions only call the product's, with the caller's
-- rights. TestLedger adds them to its databases.

-- Searches for due tasks and leases them, also suspects. Only the channel "local" counts as
-- transactional. With p_resume, it uses the cursor of the session's last committed claim.
create function public.claim_next(p_owner text, p_queue text, p_limit int, p_kinds text[] default null,
  p_channels text[] default null, p_resume boolean default false, p_waiter text default 'tests')
returns setof escapement.task_lease language plpgsql as $$
declare
  c record;
begin
  for c in
    select * from escapement.internal_claim(p_owner, p_waiter, p_queue, p_kinds, p_channels,
      array_remove(coalesce(p_channels, '{}'), 'local'),
      (p_limit, null, null, null, null, null, null, null)::escapement.claim_room,
      case when p_resume then nullif(current_setting('tests.cursor', true), '')::escapement.claim_cursor end,
      true, p_worker => true)
  loop
    if (c.leased).task_id is not null then
      return next c.leased;
    elsif p_resume and (c.progress).read_until is not null then
      perform set_config('tests.cursor', (c.progress).cursor::text, false);
    end if;
  end loop;
end $$;

-- Claims tasks by id. The answer is CLAIMED, or the reason of the refusal.
create function public.claim_tasks(p_owner text, p_tasks bigint[], p_max_lost int default null,
  p_waiter text default null, p_kinds text[] default null, p_channels text[] default null)
returns table (task_id bigint, answer text, attempt int, event_id text, leased escapement.task_lease,
  refused escapement.claim_refusal)
language sql as $$
  select coalesce((leased).task_id, (refused).task_id), coalesce((refused).reason, 'CLAIMED'),
         (leased).attempt, (leased).event_id, leased, refused
  from escapement.internal_claim_tasks(p_owner, p_waiter, p_tasks, p_kinds, p_channels, p_max_lost);
$$;

-- Marks tasks and finalizes them.
create function public.complete_tasks(p_tasks bigint[], p_attempts int[], p_effects bytea[] default null)
returns void language plpgsql as $$
begin
  perform escapement.internal_mark(p_tasks, p_attempts, null, p_effects, null, null);
  perform escapement.internal_finalize_marks(p_tasks);
end $$;

grant execute on function public.claim_next, public.claim_tasks, public.complete_tasks to public;
