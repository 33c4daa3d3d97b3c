-- Jobs that don't have exactly one row, and rows of unknown jobs.
select count(*)
from (select job, count(*) as times from public.effect group by job) e
full join generate_series(1, ?::bigint) j(job) using (job)
where e.times is distinct from 1 or j.job is null
