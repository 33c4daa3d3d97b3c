-- Lists the tasks that have failed so far; later ones come from release slips. A file of its own, so
-- that the table is read without a strong lock.
insert into escapement.task_end (at, state, tenant, kind, task_ids)
select date_bin('1 second', coalesce(a.finished_at, now()), timestamptz 'epoch'), 'FAILED', t.tenant,
       t.kind, array_agg(t.id)
from escapement.task t left join escapement.attempt a on a.task_id = t.id and a.number = t.attempt
where t.state = 'FAILED'
group by 1, 3, 4;
