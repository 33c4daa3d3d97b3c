-- Stops setup before the application's login becomes the ledger's owner. The user who migrates owns
-- the ledger, and setup_application would refuse that user afterwards.
-- Operators are exempt, because login.sql doesn't call setup_application for them. If the roles don't
-- exist yet, their creator becomes an operator from PostgreSQL 16 on, and a superuser always is one.
do $$
begin
  if current_user = current_setting('escapement.login') and to_regnamespace('escapement') is null
     and not coalesce(pg_has_role(to_regrole('escapement_operator'), 'member'),
       current_setting('is_superuser')::boolean or current_setting('server_version_num')::int >= 160000)
  then
    raise exception 'the application''s login % would own the ledger; run setup with an administrator as ledger.user',
      current_user using errcode = '22023';
  end if;
end $$;
