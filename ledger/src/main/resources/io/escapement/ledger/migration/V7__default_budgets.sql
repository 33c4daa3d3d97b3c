-- Timers count against budgets, so a new ledger has room for a million of one tenant. An existing
-- ledger keeps its limits. It has functions; a new one gets them after this migration.
do $$
begin
  if to_regproc('escapement.set_tenant') is null then
    update escapement.ledger set default_tenant_tasks = 2000000, default_tenant_bytes = 4294967296;
    update escapement.budget set max_tasks = 10000000, max_bytes = 21474836480 where tenant = '';
  end if;
end $$;
