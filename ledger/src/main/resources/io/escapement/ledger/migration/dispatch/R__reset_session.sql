-- Resets a handler's settings and drops its temporary tables. Then it applies the pairs of name and
-- value in p_kept. synchronous_commit stays unchanged for the coming commit.
--
-- "discard all" can't be used: it can't run in a transaction, and drops the prepared statements.
-- This function has the caller's rights and no settings of its own, because it resets both.
create or replace function escapement.internal_reset_session(p_kept text[]) returns void
language plpgsql as $$
declare
  v_value pg_catalog.text := pg_catalog.current_setting('synchronous_commit');
  v_pair pg_catalog.text[];
begin
  reset role;
  reset all;
  discard temp;
  unlisten *;
  -- Unlike "perform", an assignment needs no plan.
  v_value := pg_catalog.set_config('synchronous_commit', v_value, true);
  if p_kept is not null then
    foreach v_pair slice 1 in array p_kept loop
      v_value := pg_catalog.set_config(v_pair[1], v_pair[2], false);
    end loop;
  end if;
end $$;
grant execute on function escapement.internal_reset_session to escapement_dispatcher;
