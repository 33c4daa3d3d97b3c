-- The fence of admission. It moves each partition of a batch from the expected position to the next
-- one. A null expected position means that the partition has none yet. p_epochs are the epochs of
-- the last records, or null if unknown. If another process has moved some positions, it moves
-- nothing and returns their indexes, from 1.
create or replace function escapement.advance_positions(p_topics text[], p_topic_ids uuid[],
  p_partitions int[], p_expected bigint[], p_next bigint[], p_epochs int[]) returns int[]
language plpgsql security definer set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off
as $$
declare
  c_partitions constant int := cardinality(p_partitions);
  v_fenced int[] := '{}';
begin
  if array_position(p_expected, null) is not null then
    -- Nothing else keeps two processes from inserting the first position of the same partition.
    perform pg_advisory_xact_lock(hashtextextended('escapement: first position', 0));
    -- Earlier releases don't know the mode, and their requests would get no receipts.
    perform raise_fault(null, lack_of_kafka('reading a topic'));
  end if;
  for i in 1 .. c_partitions loop
    if p_next[i] < p_expected[i] then
      raise exception 'escapement: a position can''t go back' using errcode = 'ES002';
    elsif p_expected[i] is not null then
      continue when c_partitions = 1; -- its update is the check
      perform from ingest_position p
      where p.topic_id = p_topic_ids[i] and p.partition = p_partitions[i]
        and p.position = p_expected[i] and p.stopped is null
      for update;
    else
      perform where not exists (
        select from ingest_position p
        where p.topic_id = p_topic_ids[i] and p.partition = p_partitions[i]);
    end if;
    if not found then
      v_fenced := v_fenced || i;
    end if;
  end loop;
  if cardinality(v_fenced) > 0 then
    return v_fenced;
  end if;

  for i in 1 .. c_partitions loop
    if p_expected[i] is not null then
      update ingest_position p
      set position = p_next[i], epoch = coalesce(p_epochs[i], p.epoch),
          updated_at = clock_timestamp()
      where p.topic_id = p_topic_ids[i] and p.partition = p_partitions[i]
        and p.position = p_expected[i] and p.stopped is null;
      if not found then
        return array[i];
      end if;
    else
      insert into ingest_position (topic_id, partition, topic, position, epoch)
      values (p_topic_ids[i], p_partitions[i], p_topics[i], p_next[i], p_epochs[i]);
    end if;
  end loop;
  return '{}';
end $$;
