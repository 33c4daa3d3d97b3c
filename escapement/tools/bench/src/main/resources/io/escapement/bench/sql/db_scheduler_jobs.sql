insert into public.scheduled_tasks (task_name, task_instance, task_data, execution_time, picked,
  version)
select 'bench', number, data, due, false, 1 from pg_temp.jobs(?, ?)
