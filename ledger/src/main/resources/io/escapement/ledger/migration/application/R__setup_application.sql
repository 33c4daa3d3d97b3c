-- The ledger's part of setup_application(): grants an existing login the source and the kinds of an
-- application.
create or replace function escapement.grant_application(p_login text,
  p_application text default null, p_kinds text[] default null) returns void
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  -- The same as in the Java class JdbcTasks.
  c_name constant text := lower(regexp_replace(regexp_replace(
    coalesce(p_application, p_login) collate "C", '[^A-Za-z0-9_-]+', '-', 'g'),
    '^[_-]+|-+$', '', 'g'));
  c_source constant text := '/' || c_name;
  c_kinds constant text := c_name || '.*';
begin
  -- An application may run ingest itself. Its grants apply again when it no longer does.
  if p_kinds is not null or not exists (
    select from pg_roles r
    where r.rolname = p_login and pg_has_role(r.oid, 'escapement_ingest', 'member')
      and not pg_has_role(r.oid, 'escapement_operator', 'member')) then
    perform require_restrictable(p_login);
  end if;
  perform raise_fault(null, case
    when length(c_name) not between 1 and 100
      then 'the application''s name needs a letter from a to z or a digit, and at most 100 characters'
    when cardinality(p_kinds) = 0 then 'p_kinds is empty; name kinds, or leave it out'
  end);
  -- A repeated call, such as one for a new password, grants only what it names.
  if not exists (select from source_grant g where g.login = p_login and g.whole
                   and (p_application is null or g.prefix = c_source)) then
    insert into source_grant values (p_login, c_source, true) on conflict do nothing;
    perform record_action('grant_source', p_login || '|' || c_source, 'setup_application',
      'GRANTED');
  elsif p_kinds is null then
    return;
  end if;
  if p_kinds is null then
    -- An operator's grant of the same prefix stays.
    if not exists (select from kind_grant where login = p_login and pattern = c_kinds and may_claim) then
      perform raise_fault(c_kinds, format('covers the kind %s, which has no owner and is granted to %s;'
        ' name the application''s kinds with p_kinds', k.name, g.login))
      from kind k join kind_grant g on g.may_claim and g.pattern <> '*' and covers_kind(g.pattern, k.name)
      where covers_kind(c_kinds, k.name)
        and k.name not in (select kind from kind_declaration where source is not null)
        and g.login not in (select login from source_grant where prefix = c_source);
      perform store_kind_grant(p_login, c_kinds, true, true, 'setup_application');
      update kind_grant set source = c_source where login = p_login and pattern = c_kinds;
    end if;
    insert into application_login values (p_login, c_source) on conflict do nothing;
  else
    -- The login keeps the kinds that it owns, and gets no new ones.
    insert into kind_grant select * from owner_grant where login = p_login on conflict do nothing;
    perform store_kind_grant(p_login, k, true, true, 'setup_application') from unnest(p_kinds) k;
    delete from application_login where login = p_login and (p_application is null or source = c_source);
  end if;
end $$;
grant execute on function escapement.grant_application to escapement_operator;

-- Sets up the login of an application that schedules and runs tasks: creates it if it is missing,
-- sets its password if one is given, and gives it escapement_app, escapement_dispatcher, the source
-- /APPLICATION and its kinds. It can be repeated.
--
-- A new login also gets a schema with its name. That schema comes first in the search path, so an
-- existing login gets it only if it can neither use nor create a table in this database.
--
-- p_application: the application's name; by default the login. p_kinds: names, or prefixes followed
-- by "*". By default the login gets the kinds that the application owns, and those of APPLICATION.*
-- that have no owner.
--
-- It runs with the caller's rights: CREATEROLE, the right to grant the two roles, and CREATE on the
-- database.
create or replace function escapement.setup_application(p_login text, p_password text default null,
  p_application text default null, p_kinds text[] default null) returns void
language plpgsql security invoker set search_path = escapement, pg_temp as $$
declare
  c_new constant boolean := to_regrole(quote_ident(p_login)) is null;
  c_before_16 constant boolean := current_setting('server_version_num')::int < 160000;
  v_role text;
  v_borrowed boolean;
begin
  if coalesce(octet_length(p_login), 0) not between 1 and 63
     or p_login ~ '^(public|pg_.*|escapement(_(ingest|relay|dispatcher|operator|reader|app))?)$' then
    raise exception 'setup_application: the login needs a name of its own, of 1 to 63 bytes'
      using errcode = '22023';
  elsif p_password = '' then
    raise exception 'setup_application: the password is empty; give one, or leave it out'
      using errcode = '22023';
  elsif p_login = (select pg_get_userbyid(nspowner) from pg_namespace where nspname = 'escapement')
  then
    raise exception 'setup_application: % owns the ledger; give the application another login',
      p_login using errcode = '22023';
  end if;
  perform pg_advisory_xact_lock(hashtext('escapement setup_application'), 1);

  begin
    if to_regrole(quote_ident(p_login)) is null then
      begin
        execute format('create role %I login', p_login);
      exception when duplicate_object or unique_violation then
        null; -- roles belong to the cluster: a call in another database was faster
      end;
    end if;
    perform grant_application(p_login, p_application, p_kinds);
    foreach v_role in array '{escapement_app, escapement_dispatcher}'::text[] loop
      if not pg_has_role(p_login, v_role, 'member') then
        execute format('grant %I to %I %s', v_role, p_login,
          case when not c_before_16 then 'with inherit true' end);
      end if;
    end loop;
    if not has_database_privilege(p_login, current_database(), 'connect') then
      execute format('grant connect on database %I to %I', current_database(), p_login);
    end if;

    if not c_new and exists (
      select from pg_namespace n
      where n.nspname !~ '^(pg_.*|information_schema|escapement)$'
        and has_schema_privilege(p_login, n.oid, 'usage')
        and (n.nspname = p_login or has_schema_privilege(p_login, n.oid, 'create') or exists (
          select from pg_class c
          where c.relnamespace = n.oid and c.relkind in ('r', 'p', 'v', 'm', 'f')
            and has_any_column_privilege(p_login, c.oid, 'select, insert, update')
            -- Extensions show their views to everybody.
            and not exists (select from pg_depend d where d.classid = 'pg_class'::regclass
                              and d.objid = c.oid and d.deptype = 'e')))) then
      null;
    elsif to_regnamespace(quote_ident(p_login)) is null then
      -- Only a member of a role can create a schema for it.
      v_borrowed := not pg_has_role(p_login, case when c_before_16 then 'member' else 'set' end);
      if v_borrowed then
        execute format('grant %I to %I', p_login, current_user);
      end if;
      execute format('create schema authorization %I', p_login);
      if v_borrowed then
        execute format('revoke %I from %I', p_login, current_user);
      end if;
    elsif not has_schema_privilege(p_login, p_login, 'create') then
      raise exception 'setup_application: the schema % belongs to somebody else; choose another login, or let its owner grant usage and create on it',
        p_login using errcode = '22023';
    end if;

    if p_password is not null then
      execute format('alter role %I password %L', p_login, p_password);
    end if;
  -- Raised anew, because the context of an error quotes the statement with the password.
  exception
    when insufficient_privilege then
      raise exception 'setup_application: %; call it with CREATEROLE, after the creator of these roles or a superuser has run: %',
        sqlerrm, format('grant escapement_operator, escapement_app, escapement_dispatcher%s to %I with admin option',
          case when not c_new then ', ' || quote_ident(p_login) end, current_user) using errcode = '42501';
    when others then
      raise exception '%', sqlerrm using errcode = sqlstate;
  end;
end $$;
grant execute on function escapement.setup_application to escapement_operator;
