-- The outbox's writer. Hints also become wake-ups. Without Kafka, nothing is stored.
create or replace function escapement.write_outbox() returns trigger
language plpgsql set search_path = escapement, pg_temp as $$
declare
  v_nothing text;
begin
  if strpos(new.events, chr(10) || 'D' || chr(9)) > 0 or new.events ^@ ('D' || chr(9)) then
    v_nothing := wake_queues(new.events);
  end if;
  if (select kafka from kafka_mode) then
    return new;
  end if;
  return null;
end $$;

create or replace trigger writer before insert on escapement.outbox
  for each row execute function escapement.write_outbox();
