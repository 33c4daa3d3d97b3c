-- The positions from which ingest resumes some partitions, unless "stopped" has a reason.
-- Partitions without a position are omitted.
create or replace function escapement.positions(p_topic_ids uuid[], p_partitions int[])
returns table (topic_id uuid, partition int, "position" bigint, epoch int, stopped text)
language sql stable security definer set search_path = escapement, pg_temp as $$
  select p.topic_id, p.partition, p.position, p.epoch, p.stopped
  from unnest(p_topic_ids, p_partitions) u(topic_id, partition)
    join ingest_position p using (topic_id, partition);
$$;
grant execute on function escapement.positions to escapement_ingest, escapement_operator;

-- Records why ingest can't continue a partition from its position. The partition stays stopped
-- until an operator moves the position, even if Kafka's log reaches it again. The first reason is
-- kept.
create or replace function escapement.stop_position(p_topic_id uuid, p_partition int,
  p_expected bigint, p_reason text) returns void
language sql security definer set search_path = escapement, pg_temp as $$
  select limit_idle();
  update ingest_position set stopped = cut(p_reason, 4096)
  where topic_id = p_topic_id and partition = p_partition and position = p_expected
    and stopped is null;
$$;
grant execute on function escapement.stop_position to escapement_ingest, escapement_operator;
