-- Moves the position of a partition whose log does not match it, for example after records were
-- lost. Undecided records before the new position are skipped. Decided records after it are decided
-- again.
-- p_expected is the position that the caller has seen.
-- Returns MOVED, STALE (the position has changed since) or NOT_FOUND.
create or replace function escapement.move_position(p_topic_id uuid, p_partition int,
  p_expected bigint, p_position bigint, p_reason text default null) returns text
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  c_row constant ingest_position := (
    select p from ingest_position p where topic_id = p_topic_id and partition = p_partition for update);
  c_result constant text := case when c_row.topic_id is null then 'NOT_FOUND'
    when c_row.position is distinct from p_expected then 'STALE' else 'MOVED' end;
begin
  perform raise_fault('position', 'must be the offset of the next record to decide, 0 or more')
  where p_position is null or p_position < 0;
  if c_result = 'MOVED' then
    update ingest_position
    set position = p_position, epoch = null, updated_at = clock_timestamp(), stopped = null,
        held_since = null, held_for = null, read_ahead_to = null
    where topic_id = p_topic_id and partition = p_partition;
    delete from stored_command
    where topic_id = p_topic_id and partition = p_partition and run_at is null
      and (decision is null or "offset" < p_position);
  end if;
  return record_action('move_position',
    concat(c_row.topic, '-', p_partition, ' (topic id ', p_topic_id, '): ', p_expected, ' to ', p_position),
    p_reason, c_result);
end $$;
grant execute on function escapement.move_position to escapement_operator;
