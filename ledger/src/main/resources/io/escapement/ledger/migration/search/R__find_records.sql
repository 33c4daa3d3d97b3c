-- Whether a task is a record for a topic, or a prefix followed by *, and has a target key. Null matches
-- any. A key in the form of internal_record_target() stands for its bytes too.
create or replace function escapement.is_record_for(t escapement.task, p_topic text, p_key text) returns boolean
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  c_topic constant text := record_topic_of(t);
begin
  return c_topic is not null and covers_kind(coalesce(p_topic, '*'), c_topic)
    and (p_key is null or t.record_key = any(record_keys_named(t.tenant, t.kind, c_topic, p_key)));
end $$;

-- The first p_limit waiting or running records of a topic and key after the entry a, in their order.
create or replace function escapement.record_entries(f escapement.task_filter, p_topic text,
  a escapement.list_entry, p_limit int) returns escapement.list_entry[]
language plpgsql stable set search_path = escapement, pg_temp set enable_bitmapscan = off set jit = off as $$
begin
  return array(
    select (to_micros(t.record_due), t.id, null, null, t.id)::list_entry
    from kind k
      cross join (select f.tenant where f.tenant is not null
                  union all select b.tenant from budget b where f.tenant is null) n(tenant)
      cross join unnest(record_keys_named(n.tenant, k.name, p_topic, f.key)) h(key)
      cross join lateral (
        select id, record_due from task
        where record_key = h.key and state <= 'CLAIMED'
          and (record_due, id) > (coalesce(from_micros(a.rank), '-infinity'), coalesce(a.tie, 0))
        order by record_due, id limit p_limit) t
    where k.topics is not null and k.name = coalesce(f.kind, k.name)
    order by t.record_due, t.id limit p_limit);
end $$;
