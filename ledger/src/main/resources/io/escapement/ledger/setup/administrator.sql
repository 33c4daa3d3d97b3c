-- setup_application refuses the ledger's owner, but only when the migration has made it that.
-- Operators need no such call. From PostgreSQL 16 on, the creator of the roles is one.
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
