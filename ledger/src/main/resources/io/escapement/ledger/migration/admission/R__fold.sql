-- Applies the timer deltas and the budget deltas. Returns whether it applied budget deltas.
create or replace function escapement.fold() returns boolean
language plpgsql security definer set search_path = escapement, pg_temp as $$
begin
  perform apply_timer_deltas();
  return try_apply_budget_deltas();
end $$;
grant execute on function escapement.fold to escapement_dispatcher, escapement_operator;
