-- A new ledger must not disturb those who already use the database.
do $$
declare
  c_publication constant name := (select min(pubname) from pg_publication where puballtables);
  c_namesake constant oid := to_regrole('escapement');
  v_path text;
begin
  if to_regnamespace('escapement') is not null then
    return;
  elsif c_publication is not null then
    raise exception 'the publication % is for all tables, and would send the ledger''s to its subscribers; create it anew for your own tables or schemas',
      c_publication using errcode = '55000';
  end if;

  -- For a login with the name escapement, "$user" would put the ledger before its own tables.
  perform pg_advisory_xact_lock(hashtext('escapement repair'), 1);
  v_path := coalesce((
    select substr(c, length('search_path=') + 1) from pg_db_role_setting s, unnest(s.setconfig) c
    where starts_with(c, 'search_path=') and s.setrole in (0, c_namesake)
      and s.setdatabase in (0, (select oid from pg_database where datname = current_database()))
    order by s.setrole desc, s.setdatabase desc limit 1), '"$user", public');
  if v_path like '%"$user", %' and exists (
    select from pg_tables
    where tableowner = 'escapement' and schemaname !~ '^(pg_.*|information_schema)$') then
    execute format('alter role escapement in database %I set search_path = %s', current_database(),
      replace(v_path, '"$user", ', ''));
  end if;
exception when insufficient_privilege then
  null; -- that login has no access to the ledger; if it gets it, doctor prints the statement
end $$;
