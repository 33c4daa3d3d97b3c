-- Counts a tenant's waiting tasks that are due from p_from to p_to, up to p_limit. Null: all tenants.
create or replace function escapement.count_due(p_tenant text, p_from timestamptz, p_to timestamptz,
  p_limit int) returns bigint
language sql stable set search_path = escapement, pg_temp
  set enable_sort = off set jit = off
as $$
  select count(*) from (select from route r, due_times(r, p_tenant, p_from, p_to, p_limit) limit p_limit) n;
$$;

-- Says how many of a budget's p_used tasks are due later than a day from now. Reads at most twice
-- p_limit tasks.
create or replace function escapement.due_later(p_tenant text, p_used bigint, p_limit int)
returns text
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  c_tomorrow constant timestamptz := now() + interval '24 hours';
  c_later constant bigint := count_due(p_tenant, c_tomorrow, 'infinity', p_limit);
  v_sooner bigint;
begin
  if c_later < p_limit then
    return c_later;
  end if;
  v_sooner := count_due(p_tenant, '-infinity', c_tomorrow, p_limit);
  -- The difference includes running, parked and quarantined tasks.
  return case when v_sooner < p_limit then 'about ' || p_used - v_sooner
              else 'at least ' || p_limit end;
end $$;

-- The rows of problems() about budgets: FILLING from 80 %, FULL from 95 %. The 20 fullest also
-- report how many of their tasks are due later than a day from now.
create or replace function escapement.budget_problems()
returns table (problem text, subject text, detail text, next_step text)
language sql stable security definer set search_path = escapement, pg_temp
  set enable_hashjoin = on
as $$
  select case when tenant is null then 'LEDGER_' else 'TENANT_' end
           || case when is_full then 'FULL' else 'FILLING' end,
         coalesce(tenant, 'the whole ledger'),
         format('%s is %s: %s of %s tasks, %s of %s%s', coalesce('tenant ' || tenant, 'the ledger'),
           case when not is_full then floor(100 * share) || ' % full'
                when tenant is null then 'full, and all tenants'' requests are refused or wait'
                else 'full, and its requests are refused or wait' end,
           used_tasks, max_tasks, pg_size_pretty(used_bytes), pg_size_pretty(max_bytes),
           case when nth <= 20 then format('; %s tasks are due later than a day from now',
             due_later(tenant, used_tasks::bigint, (100000 / least(budgets, 20))::int)) end),
         format('raise the limit: select escapement.%s%s);',
           case when tenant is null then 'set_limits(' else format('set_tenant(%L, ', tenant) end,
           concat_ws(', ',
             case when used_tasks >= 0.8 * max_tasks
               then concat(case when tenant is null then 'p_max_tasks => ' end, 2 * greatest(max_tasks, used_tasks)) end,
             case when used_bytes >= 0.8 * max_bytes then 'p_max_bytes => ' || 2 * greatest(max_bytes, used_bytes) end))
  from (
    select *, used_tasks >= 0.95 * max_tasks or used_bytes >= 0.95 * max_bytes as is_full,
           row_number() over (order by tenant is not null, share desc, tenant) as nth,
           count(*) over () as budgets
    from budgets cross join greatest(used_tasks / greatest(max_tasks, 1),
      used_bytes / greatest(max_bytes, 1)) share
    where (used_tasks >= 0.8 * max_tasks or used_bytes >= 0.8 * max_bytes)
      and (tenant is null or max_tasks > 0)) b;
$$;
