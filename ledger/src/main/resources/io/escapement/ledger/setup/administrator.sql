-- The user who migrates owns the ledger, and setup_application refuses the owner as an application's
-- login. So refuse that login here, before the migration, unless it will be an operator: login.sql
-- skips setup_application for those. From PostgreSQL 16 on, the user who creates the roles is one.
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
