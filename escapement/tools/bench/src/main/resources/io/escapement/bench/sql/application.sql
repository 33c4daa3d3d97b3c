-- The jobs of every side, with data of p_bytes, or more if their number needs it. sides.mjs
-- creates the same data.
create function pg_temp.jobs(p_jobs int, p_bytes int)
returns table (number int, due timestamptz, data bytea) language sql as $$
  select n, now() - interval '1 minute' + n * interval '1 microsecond',
         convert_to(head || repeat('x', p_bytes - length(head) - 2) || '"}', 'UTF8')
  from generate_series(1, p_jobs) n, concat('{"job":', n, ',"text":"') head
$$;

-- A function, because these statements take no parameters.
create function pg_temp.create_login(p_login text, p_password text) returns int
language plpgsql as $$
begin
  execute format('create role %I login password %L in role escapement_app, escapement_dispatcher',
    p_login, p_password);
  execute format('grant all on public.effect, public.scheduled_tasks to %I', p_login);
  execute format('grant usage on sequence public.effect_number_seq to %I', p_login);
  -- For the schema of pg-boss.
  execute format('grant create on database %I to %I', current_database(), p_login);
  return 0;
end $$;

-- The table of db-scheduler.
create table public.scheduled_tasks (task_name text, task_instance text, task_data bytea,
  execution_time timestamptz not null, picked boolean not null, picked_by text,
  last_success timestamptz, last_failure timestamptz, consecutive_failures int,
  last_heartbeat timestamptz, version bigint not null, priority smallint,
  primary key (task_name, task_instance));
create index on public.scheduled_tasks (execution_time);
create index on public.scheduled_tasks (last_heartbeat)
