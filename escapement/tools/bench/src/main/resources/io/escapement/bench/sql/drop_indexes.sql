-- Drops the secondary indexes of tasks and intents; create_indexes.sql builds them again, which is
-- much faster than filling them row by row.
do $$
declare
  v_index regclass;
begin
  create temporary table dropped_index as
    select indexrelid::regclass as name, pg_get_indexdef(indexrelid) as definition from pg_index
    where indrelid in ('escapement.task'::regclass, 'escapement.intent'::regclass)
      and not indisprimary;
  for v_index in select name from dropped_index loop
    execute format('drop index %s', v_index);
  end loop;
end $$
