-- The application's login. Each step is left out if it has been done.
do $$
declare
  c_login constant text := current_setting('escapement.login');
  c_server constant boolean := current_setting('escapement.with_server');
  c_existing constant oid := to_regrole(quote_ident(c_login));
  v_role text;
begin
  -- Operators, among them superusers, may use every source and kind anyway.
  if pg_has_role(c_existing, 'escapement_operator', 'member') is not true then
    perform escapement.setup_application(c_login,
      case when c_existing is null then nullif(current_setting('escapement.password', true), '') end,
      current_setting('escapement.application'),
      -- A login that has used all kinds so far keeps them.
      case when (pg_has_role(c_existing, 'escapement_app', 'member')
                 or pg_has_role(c_existing, 'escapement_dispatcher', 'member'))
        and not pg_has_role(c_existing, 'escapement_ingest', 'member')
        and exists (select from escapement.kinds)
        and not exists (select from escapement.kind_grants g
                        where pg_has_role(c_existing, to_regrole(quote_ident(g.login)), 'member'))
      then array['*'] end);
  end if;
  foreach v_role in array array['escapement_app', 'escapement_dispatcher']
    || case when c_server then array['escapement_ingest', 'escapement_relay'] end
  loop
    if not pg_has_role(c_login, v_role, 'member') then
      begin
        execute format('grant %I to %I', v_role, c_login);
      exception when insufficient_privilege then
        raise exception '%; repeat it after the creator of these roles or a superuser has run: %', sqlerrm,
          format('grant escapement_app, escapement_dispatcher%s to %I with admin option',
            case when c_server then ', escapement_ingest, escapement_relay' end, current_user)
          using errcode = '42501';
      end;
    end if;
  end loop;

  if c_server and (select kafka from escapement.settings) and not exists (
    select from pg_roles where rolname = c_login
      and (rolreplication or rolsuper or pg_has_role(oid, to_regrole('rds_replication'), 'member')))
  then
    declare
      c_grant constant text := format(case when to_regrole('rds_replication') is null
        then 'alter role %I replication' else 'grant rds_replication to %I' end, c_login);
    begin
      execute c_grant;
    exception when insufficient_privilege then
      raise exception '% may not give the right to replicate; run setup without --with-server, and with it again after a superuser or your provider has run: %',
        current_user, c_grant using errcode = '42501';
    end;
  end if;
end $$;
