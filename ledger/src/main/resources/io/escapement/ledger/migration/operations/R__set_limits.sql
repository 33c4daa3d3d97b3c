create or replace function escapement.check_budget(p_subject text, p_tasks bigint, p_bytes bigint,
  p_weight int default null) returns void
language sql immutable set search_path = escapement, pg_temp as $$
  select raise_fault(p_subject, case
    when p_tasks < 0 then 'the number of tasks must be 0 or more'
    when p_bytes < 0 then 'the number of bytes must be 0 or more'
    when p_weight not between 1 and 1000 then 'the weight must be from 1 to 1000'
  end);
$$;

-- Raises an error unless a changed budget has room for its reservations.
create or replace function escapement.check_reservations(p_subject text, b escapement.budget)
returns void
language sql immutable set search_path = escapement, pg_temp as $$
  select raise_fault(p_subject, reserved || ' reserved ' || unit || case
    when reserved < 0 then '; use 0 or more'
    when reserved > most then format(' are more than the limit of %s; %s', most, case b.tenant when ''
      then 'all tenants count: reserve less, or give the ledger a higher limit with set_limits()'
      else 'reserve less, or give the tenant a higher limit' end) end)
  from (values ('tasks', b.reserved_tasks, b.max_tasks),
               ('bytes', b.reserved_bytes, b.max_bytes)) u(unit, reserved, most);
$$;

-- Changes the limits of the whole ledger. A null argument changes nothing. A limit may be lower
-- than the current use: then nothing is admitted until enough tasks have ended. It can't be lower
-- than the tenants' reservations.
--
-- p_max_tasks and p_max_bytes limit the outstanding tasks of all tenants together. p_tenant_tasks
-- and p_tenant_bytes are the limits of a tenant that set_tenant() has not configured; with 0 tasks,
-- its requests are invalid. p_max_tenants limits the tenants that are configured or have tasks.
-- p_action_retention is how long the audit log is kept.
create or replace function escapement.set_limits(p_max_tasks bigint default null,
  p_max_bytes bigint default null, p_reason text default null, p_max_payload_bytes int default null,
  p_tenant_tasks bigint default null, p_tenant_bytes bigint default null,
  p_max_tenants int default null, p_action_retention interval default null) returns void
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  v_budget budget%rowtype;
  v_ledger ledger%rowtype;
  v_check text;
begin
  perform check_budget('limits', p_max_tasks, p_max_bytes);
  perform lock_budgets();
  update budget
  set max_tasks = coalesce(p_max_tasks, max_tasks), max_bytes = coalesce(p_max_bytes, max_bytes)
  where tenant = '' returning * into v_budget;
  perform check_reservations('limits', v_budget);
  update ledger
  set max_payload_bytes = coalesce(p_max_payload_bytes, max_payload_bytes),
      default_tenant_tasks = coalesce(p_tenant_tasks, default_tenant_tasks),
      default_tenant_bytes = coalesce(p_tenant_bytes, default_tenant_bytes),
      max_tenants = coalesce(p_max_tenants, max_tenants),
      action_retention = coalesce(p_action_retention, action_retention)
  returning * into v_ledger;
  update budget
  set max_tasks = v_ledger.default_tenant_tasks, max_bytes = v_ledger.default_tenant_bytes
  where not configured and tenant <> ''
    and (p_tenant_tasks is not null or p_tenant_bytes is not null);
  perform record_action('set_limits', 'global', p_reason,
    format('%s tasks, %s bytes; payload %s bytes; tenant %s tasks, %s bytes; %s tenants; actions %s',
      v_budget.max_tasks, v_budget.max_bytes, v_ledger.max_payload_bytes,
      v_ledger.default_tenant_tasks, v_ledger.default_tenant_bytes, v_ledger.max_tenants,
      v_ledger.action_retention));
exception when check_violation then
  get stacked diagnostics v_check = constraint_name;
  perform refuse('limits', 'ledger', v_check);
end $$;
grant execute on function escapement.set_limits to escapement_operator;

-- Sets a tenant's budget, and its weight for fair dispatch, 1 to 1000. A null argument changes nothing;
-- a new tenant gets the ledger's defaults and the weight 1.
--
-- p_reserved_tasks, p_reserved_bytes: the part of the global budget that no other tenant can use.
drop function if exists escapement.set_tenant(text, bigint, bigint, int, text);
create or replace function escapement.set_tenant(p_tenant text, p_max_tasks bigint default null,
  p_max_bytes bigint default null, p_weight int default null, p_reason text default null,
  p_reserved_tasks bigint default null, p_reserved_bytes bigint default null)
returns void
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  v_old budget%rowtype;
  v_new budget%rowtype;
  v_global budget%rowtype;
begin
  perform raise_fault('tenant', 'a name is required, of 1 to 128 bytes')
  where octet_length(coalesce(p_tenant, '')) not between 1 and 128;
  perform check_budget('tenant ' || p_tenant, p_max_tasks, p_max_bytes, p_weight);
  -- lock order: the global budget first
  perform lock_budgets();
  select * into v_old from budget where tenant = p_tenant;
  if not found then
    insert into budget (tenant, max_tasks, max_bytes)
    select p_tenant, default_tenant_tasks, default_tenant_bytes from ledger returning * into v_old;
  end if;
  update budget
  set max_tasks = coalesce(p_max_tasks, max_tasks), max_bytes = coalesce(p_max_bytes, max_bytes),
      weight = coalesce(p_weight, weight), configured = true,
      reserved_tasks = coalesce(p_reserved_tasks, reserved_tasks),
      reserved_bytes = coalesce(p_reserved_bytes, reserved_bytes)
  where tenant = p_tenant returning * into v_new;
  perform check_reservations('tenant ' || p_tenant, v_new);
  update budget
  set reserved_tasks = reserved_tasks - v_old.reserved_tasks + v_new.reserved_tasks,
      reserved_bytes = reserved_bytes - v_old.reserved_bytes + v_new.reserved_bytes,
      unused_tasks = unused_tasks - unused(v_old.reserved_tasks, v_old.used_tasks)
        + unused(v_new.reserved_tasks, v_new.used_tasks),
      unused_bytes = unused_bytes - unused(v_old.reserved_bytes, v_old.used_bytes)
        + unused(v_new.reserved_bytes, v_new.used_bytes)
  where tenant = '' and coalesce(p_reserved_tasks, p_reserved_bytes) is not null
  returning * into v_global;
  perform check_reservations('tenant ' || p_tenant, v_global);
  perform record_action('set_tenant', p_tenant, p_reason, concat(
    format('%s tasks, %s bytes, weight %s', v_new.max_tasks, v_new.max_bytes, v_new.weight),
    case when greatest(v_new.reserved_tasks, v_new.reserved_bytes, v_old.reserved_tasks,
        v_old.reserved_bytes) > 0
      then format('; reserved %s tasks, %s bytes', v_new.reserved_tasks, v_new.reserved_bytes) end));
end $$;
grant execute on function escapement.set_tenant to escapement_operator;
