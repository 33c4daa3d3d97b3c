-- On a managed server, the administrator may have no right to create the ledger in the application's
-- database, but the right to act as its owner.
do $$
declare
  c_administrator constant name := current_user;
  c_role constant text := current_setting('role');
  c_owner constant name :=
    (select pg_get_userbyid(datdba) from pg_database where datname = current_database());
  c_borrowed constant boolean := not pg_has_role(c_owner,
    case when current_setting('server_version_num')::int < 160000 then 'member' else 'set' end);
begin
  if to_regnamespace('escapement') is null
     and not has_database_privilege(current_database(), 'create') then
    if c_borrowed then
      execute format('grant %I to %I', c_owner, c_administrator);
    end if;
    perform set_config('role', c_owner, true);
    execute format('grant create on database %I to %I', current_database(), c_administrator);
    perform set_config('role', c_role, true);
    if c_borrowed then
      execute format('revoke %I from %I', c_owner, c_administrator);
    end if;
  end if;
exception when insufficient_privilege then
  null; -- the migration names what is missing
end $$;
