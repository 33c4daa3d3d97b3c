-- These views call the functions of R__task_state.sql with their reader's rights. So each role that an
-- operator has allowed to read one gets the functions too, before an upgrade replaces the view.
do $$
declare
  v_role text;
begin
  for v_role in
    with views as (
      select oid, relacl from pg_class where relnamespace = 'escapement'::regnamespace
        and relname in ('requests', 'in_flight', 'quarantine', 'task_summaries', 'blocked_keys')
    )
    select case a.grantee when 0 then 'public' else a.grantee::regrole::text end
    from (select relacl from views union all
          select attacl from pg_attribute where attrelid in (select oid from views)) l(acl), aclexplode(l.acl) a
  loop
    execute 'grant execute on function escapement.internal_state, escapement.internal_status,'
      ' escapement.internal_task_is to ' || v_role;
  end loop;
end $$;
