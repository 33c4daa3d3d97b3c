-- Each index has an order of its own, so that a query chooses one by "order by", whatever the
-- statistics say. A failed run leaves an invalid index behind.
drop index concurrently if exists escapement.enqueued_new;
create index concurrently enqueued_new
  on escapement.enqueued (xact, tenant, id) where not waiting;
drop index concurrently if exists escapement.enqueued_new_by_tenant;
create index concurrently enqueued_new_by_tenant
  on escapement.enqueued (tenant, xact, id) where not waiting;
drop index concurrently if exists escapement.enqueued_waiting_by_size;
create index concurrently enqueued_waiting_by_size
  on escapement.enqueued (tenant, tasks, octet_length(value), id)
  where waiting and retry_at is null;
drop index concurrently if exists escapement.enqueued_waiting_identity;
create index concurrently enqueued_waiting_identity
  on escapement.enqueued (event_id, source, coalesce(subject, ''), id) where waiting;
drop index concurrently if exists escapement.enqueued_failed;
create index concurrently enqueued_failed
  on escapement.enqueued (retry_at) where retry_at is not null;
