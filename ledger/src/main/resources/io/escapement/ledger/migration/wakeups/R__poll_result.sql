-- task_result() for a caller that waits and listens. For the next two seconds, ended tasks cause wake-ups.
create or replace function escapement.internal_poll_result(p_source text, p_id text, p_kind text,
  p_wait interval default null)
returns table (state text, result bytea, failure text)
language plpgsql security definer set search_path = escapement, pg_temp as $$
begin
  if not current_setting('transaction_read_only')::boolean then
    perform setval('awaited_at', to_micros(clock_timestamp()));
  end if;
  return query select * from task_result(p_source, p_id, p_kind, p_wait);
end $$;
grant execute on function escapement.internal_poll_result to escapement_app, escapement_operator;
