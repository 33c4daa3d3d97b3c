-- Keeps the job, as the ledger does.
with ended as (
  update public.job set done_at = clock_timestamp() where id = any(?) returning id
)
insert into public.effect (job) select id from ended
