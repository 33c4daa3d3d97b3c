do $$
declare
  v_definition text;
begin
  set local maintenance_work_mem = '256MB';
  for v_definition in select definition from dropped_index loop
    execute v_definition;
  end loop;
  drop table dropped_index;
end $$
