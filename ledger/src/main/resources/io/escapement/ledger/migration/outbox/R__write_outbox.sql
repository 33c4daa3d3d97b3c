-- The outbox's writer. Hints also become wake-ups. Without Kafka, nothing is stored.
--
-- A transaction that admits and then claims sets escapement.admitted to an empty array. Hints are then
-- left out, and their tasks are added to it. internal_claim() writes the hints of those it has not leased.
create or replace function escapement.write_outbox() returns trigger
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_hint constant text := 'D' || chr(9);
  v_admitted bigint[] := nullif(current_setting('escapement.admitted', true), '');
  v_others text;
  v_line text;
  v_nothing text;
begin
  if v_admitted is not null then
    foreach v_line in array string_to_array(new.events, chr(10)) loop
      if v_line ^@ c_hint then
        v_admitted := v_admitted || split_part(v_line, chr(9), 3)::bigint;
      else
        v_others := concat_ws(chr(10), v_others, v_line);
      end if;
    end loop;
    v_nothing := set_config('escapement.admitted', v_admitted::text, true);
    if v_others is null then
      return null;
    end if;
    new.events := v_others;
  elsif strpos(new.events, chr(10) || c_hint) > 0 or new.events ^@ c_hint then
    v_nothing := wake_queues(new.events);
  end if;
  if (select kafka from kafka_mode) then
    return new;
  end if;
  return null;
end $$;

create or replace trigger writer before insert on escapement.outbox
  for each row execute function escapement.write_outbox();
