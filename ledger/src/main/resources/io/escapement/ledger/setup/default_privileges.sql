-- The owner's default privileges for the whole database were meant for other tables and functions.
-- This takes them off the objects that a migration has created, or created again. A login that could
-- read the ledger's tables, or gets to read every new schema and table, keeps that: its pg_dump would
-- fail otherwise.
do $$
declare
  c_old constant text[] := coalesce(nullif(current_setting('escapement.old_grants', true), ''), '{}');
  v_revoke text;
begin
  for v_revoke in
    with given as (
      select d.defaclobjtype::text as type, a.grantee, a.privilege_type as privilege
      from pg_default_acl d, aclexplode(d.defaclacl) a
      where pg_get_userbyid(d.defaclrole) = current_user and d.defaclnamespace = 0
        and a.grantee <> d.defaclrole and (a.grantee <> 0 or d.defaclobjtype <> 'f')
        and pg_get_userbyid(a.grantee) !~ '^escapement_(ingest|relay|dispatcher|operator|reader|app)$'
    ), object(type, name, target, acl) as (
      select 'n', nspname, 'schema escapement', nspacl from pg_namespace where nspname = 'escapement'
      union all
      select case relkind when 'S' then 'S' else 'r' end, relname, oid::regclass::text, relacl
      from pg_class where relnamespace = 'escapement'::regnamespace and relkind in ('r', 'p', 'v', 'S')
      union all
      select 'f', proname, 'routine ' || oid::regprocedure, proacl
      from pg_proc where pronamespace = 'escapement'::regnamespace
    )
    select format('revoke %s on %s from %s', string_agg(g.privilege, ', '), o.target,
      case g.grantee when 0 then 'public' else g.grantee::regrole::text end)
    from given g join object o using (type)
    where g.grantee in (select a.grantee from aclexplode(o.acl) a)
      and o.name || '/' || g.grantee <> all(c_old) and (type, g.privilege) <> ('n', 'USAGE')
      and not (g.privilege = 'SELECT'
        and ('task/' || g.grantee = any(c_old) or ('n', g.grantee, 'USAGE') in (table given)))
    group by o.target, g.grantee
  loop
    execute v_revoke;
  end loop;
end $$;
