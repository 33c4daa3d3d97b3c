with ended as (
  update escapement.task set state = 'DONE', due_at = null where id = any(?) returning tenant, bytes
)
insert into escapement.release_slip (tenant, state, tasks, bytes)
select tenant, 'DONE', count(*), sum(bytes) from ended group by tenant
