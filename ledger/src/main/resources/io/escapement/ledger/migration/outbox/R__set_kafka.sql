-- Stores whether the ledger uses Kafka, and returns whether that has changed it. "migrate" and "setup"
-- call it, with the relay's slot. Kafka can be turned off only while nothing depends on it.
create or replace function escapement.set_kafka(p_enabled boolean, p_slot text) returns boolean
language plpgsql set search_path = escapement, pg_temp as $$
begin
  -- Keeps an ingest process from storing its first position; see advance_positions().
  perform pg_advisory_xact_lock(hashtextextended('escapement: first position', 0));
  if p_enabled = (select kafka from kafka_mode) then
    return false;
  elsif p_enabled then
    perform raise_fault('Kafka can''t be added',
      format('the relay needs wal_level=logical, but it is %s; set that, restart PostgreSQL, and try again', wal_level))
    from preconditions where wal_level <> 'logical';
  else
    perform raise_fault('Kafka can''t be turned off', case
      when exists (select from ingest_position) or exists (select from deferred)
        then 'the ledger reads requests from it, and unread ones would be lost; keep Kafka, or use a new database'
      when exists (select from kind where topics is not null)
        then 'the ledger has a Kafka channel; keep Kafka, or use a new database'
      when exists (select from processes where state <> 'SILENT' and version <> 'worker')
        then 'processes are running on the ledger; stop them first'
      when exists (select from pg_replication_slots where slot_name = p_slot and database = current_database())
        then format('a relay has sent events; if nobody needs further ones, first run: select pg_drop_replication_slot(%L)', p_slot)
      end);
    delete from outbox;
    delete from process where part = 'relay';
  end if;
  update kafka_mode set kafka = p_enabled, kafka_added_at = case when p_enabled then clock_timestamp() end;
  perform record_action('set_kafka', 'kafka.enabled', null, case when p_enabled then 'ADDED' else 'TURNED_OFF' end);
  return true;
end $$;
