-- The exact number without reading tasks: the budget's count minus the pending releases.
-- The tenant '' stands for all tenants.
select used_tasks - coalesce(
  (select sum(s.tasks) from escapement.release_slip s where b.tenant in ('', s.tenant)), 0)
from escapement.budget b
where b.tenant = ?
