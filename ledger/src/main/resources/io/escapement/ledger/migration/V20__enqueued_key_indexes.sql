-- A failed run leaves an invalid index behind.
drop index concurrently if exists escapement.enqueued_by_key;
create index concurrently enqueued_by_key
  on escapement.enqueued (tenant, key_hash, id) where key_hash is not null;
-- A small request with a key can't take the place of a larger one, so it is not chosen by its size.
drop index concurrently if exists escapement.enqueued_unkeyed_by_size;
create index concurrently enqueued_unkeyed_by_size
  on escapement.enqueued (tenant, tasks, octet_length(value), id)
  where waiting and retry_at is null and key_hash is null;
drop index concurrently if exists escapement.enqueued_waiting_by_size;
