-- Undoes a handler's changes of its session. Then applies pairs of a setting's name and value:
-- p_session for the session, p_local for this transaction. Answers with now().
--
-- "discard all" can't run in a transaction, and drops the prepared statements. This function has the
-- caller's rights and no settings of its own, because it resets both.
create or replace function escapement.internal_reset_session(p_session text[], p_local text[])
returns timestamptz
language plpgsql as $$
declare
  v_pair pg_catalog.text[];
  v_ignored pg_catalog.text; -- unlike "perform", an assignment needs no plan
begin
  reset role;
  reset all;
  discard temp;
  v_ignored := pg_catalog.pg_advisory_unlock_all();
  if p_session is not null then
    foreach v_pair slice 1 in array p_session loop
      v_ignored := pg_catalog.set_config(v_pair[1], v_pair[2], false);
    end loop;
  end if;
  if p_local is not null then
    foreach v_pair slice 1 in array p_local loop
      v_ignored := pg_catalog.set_config(v_pair[1], v_pair[2], true);
    end loop;
  end if;
  return pg_catalog.transaction_timestamp();
end $$;
grant execute on function escapement.internal_reset_session to escapement_dispatcher;
