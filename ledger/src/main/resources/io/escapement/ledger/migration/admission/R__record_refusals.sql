-- Stores refused requests of a batch, for history() and problems(). Each kind keeps its latest 1,000
-- from Kafka and its latest 1,000 enqueued ones. So one application's mistakes do not hide those of
-- another.
create or replace function escapement.record_refusals(p_enqueued boolean, p_decision text[],
  p_reason text[], p_source text[], p_event_id text[], p_kind text[]) returns void
language plpgsql set search_path = escapement, pg_temp
  set enable_bitmapscan = off set jit = off
as $$
declare
  c_kept constant int := 1000;
  v_kinds text[];
begin
  with added as (
    insert into refusal (enqueued, kind, source, event_id, decision, reason)
    select p_enqueued, coalesce((select name from kind where name = u.kind), ''), u.source,
           u.event_id, u.decision,
           coalesce(cut(u.reason, 1024), 'data: larger than the payload limit')
    from unnest(p_decision, p_reason, p_source, p_event_id, p_kind)
      u(decision, reason, source, event_id, kind)
    where octet_length(u.source) <= 1024 and octet_length(u.event_id) <= 512
    returning kind
  )
  select array_agg(distinct kind) into v_kinds from added;
  delete from refusal
  where ctid = any(array(
    select ctid from refusal
    where ctid = any(array(
      select r.ctid from unnest(v_kinds) k cross join lateral (
        select ctid from refusal where enqueued = p_enqueued and kind = k
        order by id desc offset c_kept) r))
    for update skip locked));
end $$;
