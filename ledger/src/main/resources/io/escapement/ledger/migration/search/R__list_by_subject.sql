-- About p_limit entries of a subject after the entry a: by tenant, and the newest request first. The
-- field "source" of an entry is its tenant. A null p_tenant matches any.
create or replace function escapement.subject_entries(p_subject text, p_tenant text,
  a escapement.list_entry, p_limit int) returns escapement.list_entry[]
language plpgsql stable set search_path = escapement, pg_temp
  -- no plans with scans of whole tables; see docs/decisions/0010
  set enable_seqscan = off set enable_bitmapscan = off set jit = off
as $$
declare
  c_hash constant bigint := hashtextextended(p_subject, 0);
  c_tenant constant text := coalesce(p_tenant, a.source, '');
  c_rank constant bigint := coalesce(a.rank, -9223372036854775807);
begin
  return array(
    with of_subject as not materialized (
      select tenant, -id as rank, first_task, task_count, retried from intent
      where hashtextextended(subject, 0) = c_hash and subject = p_subject and is_delayed(content_type) is not true)
    select (i.rank, null, i.tenant, null, t.id)::list_entry
    from ((select * from of_subject where tenant = c_tenant and rank >= c_rank order by rank limit p_limit + 1)
          union all
          (select * from of_subject where tenant > c_tenant and p_tenant is null order by tenant, rank limit p_limit + 1)
          order by tenant, rank limit p_limit + 1) i
      cross join lateral tasks_of_request(i.retried, i.first_task, i.task_count) t(id)
    where i.rank is distinct from a.rank or t.id > a.task
    order by i.tenant, i.rank, t.id);
end $$;
