-- The owner's default privileges for the whole database were meant for other tables and functions.
-- This takes them off the ledger's new objects. A login that gets to read every new schema and table
-- keeps that, because its pg_dump would fail otherwise.
do $$
declare
  c_old constant text[] := coalesce(current_setting('escapement.old_objects', true), '{}');
  v_revoke text;
begin
  for v_revoke in
    with given as (
      select d.defaclobjtype::text as type, a.grantee, a.privilege_type as privilege
      from pg_default_acl d, aclexplode(d.defaclacl) a
      where pg_get_userbyid(d.defaclrole) = current_user and d.defaclnamespace = 0
        and a.grantee <> d.defaclrole and (a.grantee <> 0 or d.defaclobjtype <> 'f')
        and pg_get_userbyid(a.grantee) !~ '^escapement_(ingest|relay|dispatcher|operator|reader|app)$'
    ), object(type, name, target) as (
      select 'n', 'flyway_schema_history'::name, 'schema escapement' -- they are created together
      union all
      select case relkind when 'S' then 'S' else 'r' end, relname, oid::regclass::text
      from pg_class where relnamespace = 'escapement'::regnamespace and relkind in ('r', 'p', 'v', 'S')
      union all
      select 'f', proname, 'routine ' || oid::regprocedure
      from pg_proc where pronamespace = 'escapement'::regnamespace
    )
    select format('revoke %s on %s from %s', string_agg(g.privilege, ', '), o.target,
      case g.grantee when 0 then 'public' else g.grantee::regrole::text end)
    from given g join object o using (type)
    where o.name <> all(c_old) and (type, g.privilege) <> ('n', 'USAGE')
      and not (g.privilege = 'SELECT' and ('n', g.grantee, 'USAGE') in (table given))
    group by o.target, g.grantee
  loop
    execute v_revoke;
  end loop;
end $$;
