-- A request's identity never changes: its outcome and idempotency key depend on it. So a task that
-- reuses an id is a request with an identity of its own, and the table reused_id points to it. Calls
-- lock that row before the request.

-- The id of the request that an application's id stands for.
create or replace function escapement.newest_id(p_source text, p_id text) returns text
language plpgsql stable set search_path = escapement, pg_temp
  -- no plans with scans of whole tables; see docs/decisions/0010
  set enable_seqscan = off set jit = off
as $$
begin
  return coalesce((select newest from reused_id where source = p_source and event_id = p_id), p_id);
end $$;

-- Like newest_id(), but locks the result until the commit. An id that was never reused has no row
-- to lock, so check it again after waiting for its request.
create or replace function escapement.lock_newest_id(p_source text, p_id text) returns text
language plpgsql set search_path = escapement, pg_temp set enable_seqscan = off set jit = off as $$
begin
  return coalesce(
    (select newest from reused_id where source = p_source and event_id = p_id for update), p_id);
end $$;

-- Examines at most p_limit old rows of reused_id, and returns how many. A row is deleted once its
-- newest request and its first request are both deleted. Without the row, the id would stand for
-- the first request again.
create or replace function escapement.forget_reused_ids(p_before timestamptz, p_limit int)
returns int
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_old constant tid[] := array(
    select ctid from reused_id where checked_at < p_before
    order by checked_at limit p_limit for update skip locked);
begin
  delete from reused_id r
  where r.ctid = any(c_old) and not exists (
    select from unnest(array[r.newest, r.event_id]) u(id), lateral (
      select from intent where namespace = r.source and event_id = u.id
      union all select from enqueued where source = r.source and event_id = u.id
      limit 1) known);
  update reused_id set checked_at = now() where ctid = any(c_old);
  return cardinality(c_old);
end $$;
