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

-- False if a test has changed something that reset() can't restore.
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
  return v_database is not null
    and not v_locked
    and not (select is_called from reuse.ddl)
    and not exists (select from pg_class where relpersistence = 't')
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
