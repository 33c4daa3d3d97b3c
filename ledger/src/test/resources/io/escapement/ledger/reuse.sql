-- For ReusedDatabase, whose own session runs this once. There, no trigger or foreign key acts.
set session_replication_role = replica;
-- is_intact() counts statistics as a change, so drop those that autovacuum left in the template.
delete from pg_statistic where starelid >= 16384;

create schema reuse;

create sequence reuse.ddl;
create function reuse.count_ddl() returns event_trigger language plpgsql security definer as $$
begin
  -- is_intact() looks for temporary tables that are left. A drop has no row here.
  if (select bool_and(schema_name is not distinct from 'pg_temp') from pg_event_trigger_ddl_commands())
    is not true then
    perform nextval('reuse.ddl');
  end if;
end $$;
create event trigger count_ddl on ddl_command_end execute function reuse.count_ddl();

-- Changes if anything is created, changed or dropped. Two catalogs are compared by value, because
-- reset() rewrites their rows, and so does a trigger that comes and goes.
create function reuse.fingerprint() returns text language plpgsql as $$
declare
  v_fingerprint text;
begin
  execute (
    select 'select concat_ws('' '', ' || string_agg(format(
      '(select sum(hashtext(%s::text)) from pg_catalog.%I c where %s)',
      case relname
        when 'pg_class' then '(oid, relname, relnamespace, relowner, relacl, reloptions, relpersistence,
                               relrowsecurity, relreplident)'
        when 'pg_sequence' then 'c'
        else 'xmin' end,
      relname,
      case relname when 'pg_namespace' then 'nspname !~ ''^pg_(toast_)?temp_''' else 'true' end),
      ', ' order by relname) || ')'
    from pg_class
    where relnamespace = 'pg_catalog'::regnamespace and relkind = 'r' and not relisshared
      and relname <> 'pg_statistic')
  into v_fingerprint;
  return v_fingerprint;
end $$;
create table reuse.original (fingerprint text);

-- Drops what tests have added. False if they have also changed or dropped something of the ledger.
create function reuse.undo_ddl() returns boolean language plpgsql as $$
declare
  c_last constant oid := 'reuse.ddl'::regclass;
  v_drop text;
begin
  if not (select is_called from reuse.ddl) then
    return true;
  end if;
  foreach v_drop in array array(
    select format('drop trigger if exists %I on %s', tgname, tgrelid::regclass) from pg_trigger
    where oid > c_last and tgrelid < c_last and not tgisinternal
    union all
    select format('alter table %s drop constraint if exists %I', conrelid::regclass, conname)
    from pg_constraint where oid > c_last and conrelid between 1 and c_last
    union all
    select format('drop %s if exists %s cascade', o.type, o.identity)
    from (select tableoid, oid from pg_class where relkind in ('r', 'v', 'S')
          union all select tableoid, oid from pg_proc
          union all select tableoid, oid from pg_namespace where nspname !~ '^pg_') c,
      pg_identify_object(c.tableoid, c.oid, 0) o
    where c.oid > c_last and o.schema is distinct from 'reuse')
  loop
    execute v_drop;
  end loop;
  if reuse.fingerprint() <> (select fingerprint from reuse.original) then
    return false;
  end if;
  perform setval('reuse.ddl', 1, false);
  return true;
end $$;

-- False if a test has changed something that can't be restored.
create function reuse.is_intact() returns boolean language plpgsql as $$
declare
  v_database oid := (select oid from pg_database where datname = current_database() and datacl is null);
  v_locked boolean;
begin
  -- A session that opens or ends holds locks for a moment.
  for i in 1..50 loop
    v_locked := exists (select from pg_locks where database = v_database and pid <> pg_backend_pid());
    exit when not v_locked;
    perform pg_sleep(0.01);
  end loop;
  if v_locked or exists (select from pg_class where relpersistence = 't') then
    return false;
  elsif not reuse.undo_ddl() then
    return false;
  end if;
  return v_database is not null
    and not exists (select from pg_db_role_setting where setdatabase = v_database)
    and not exists (select from pg_replication_slots where datoid = v_database)
    -- Statistics and many dead rows change plans. Users' objects begin at this oid.
    and not exists (select from pg_statistic where starelid >= 16384)
    and pg_relation_size('escapement.task') < 200000;
end $$;

-- Creates reset(), which restores the rows and sequences as they are now.
do $$
declare
  v_table regclass;
  v_rows text;
  v_body text;
begin
  -- Only a restart makes other sessions forget the values that they have cached.
  select string_agg(format(case when cache_size > 1 then 'alter sequence %1$s restart;' else '' end
                             || 'perform setval(%1$L, %2$s, %3$L);',
                           'escapement.' || sequencename, coalesce(last_value, start_value),
                           last_value is not null), '')
  into v_body from pg_sequences where schemaname = 'escapement';
  for v_table in
    select oid from pg_class where relnamespace = 'escapement'::regnamespace and relkind = 'r'
  loop
    execute format('select array_agg(t)::text from %s t', v_table) into v_rows;
    v_body := v_body || format(
      'if (select array_agg(t)::text from %1$s t) is distinct from %2$L then
         delete from %1$s;
         insert into %1$s overriding system value select * from unnest(%2$L::%1$s[]);
       end if;', v_table, v_rows);
  end loop;
  execute format('create function reuse.reset() returns void language plpgsql as %L',
                 'begin ' || v_body || ' end');
end $$;

insert into reuse.original select reuse.fingerprint();
