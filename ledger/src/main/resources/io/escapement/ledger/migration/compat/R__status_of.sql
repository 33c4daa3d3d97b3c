-- Deprecated in favour of task_summaries.status, which also knows marked and replaced tasks.
create or replace function escapement.status_of(state escapement.task_state, due_at timestamptz,
  attempt int) returns text
language sql stable parallel safe
return escapement.internal_status(jsonb_populate_record(null::escapement.task,
  jsonb_build_object('id', 0, 'state', state, 'due_at', due_at, 'attempt', attempt)));
grant execute on function escapement.status_of to escapement_operator, escapement_reader;
