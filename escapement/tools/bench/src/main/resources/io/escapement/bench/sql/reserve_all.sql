-- Divides the global limits among the tenants as reservations, or removes these.
with share as materialized (
  select ?::boolean::int * max_tasks / t.n as tasks, ?::boolean::int * max_bytes / t.n as bytes
  from escapement.budget, (select count(*) as n from escapement.budget where tenant <> '') t
  where tenant = ''
)
select count(escapement.set_tenant(b.tenant, p_reserved_tasks => s.tasks, p_reserved_bytes => s.bytes))
from escapement.budget b, share s
where b.tenant <> ''
