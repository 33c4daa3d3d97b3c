-- For AdmissionPathsPostgresTest: a ledger with every kind of obstacle, and a switch for the fast path.
select define_channel(name, 'OPAQUE', p_timeout => '1 s') from unnest('{mail,sms}'::text[]) name;
select define_kind('other', 'slow', p_max_attempts => 3), define_kind('gone'),
       define_kind('note', p_routing => 'PREFERENCE', p_channels => '{mail,sms,local}');
select retire_kind('gone'), set_limits(p_max_payload_bytes => 100), set_tenant('acme'),
       set_tenant('a/b'), set_tenant('few', 1), set_tenant('small', 100, 3);
select set_preference('acme', subject, channel, 'somewhere', true)
from (values ('one', 'sms'), ('two', 'mail'), ('two', 'local')) p(subject, channel);
select submit('/s', 'known', 'acme', 'work', 'x'), submit('/s', 'guest', 'guest', 'work', 'x');
insert into ingest_position (topic_id, partition, topic, position)
select '00000000-0000-0000-0000-000000000001', n, 'requests', 0 from generate_series(0, 1) n;

create sequence public.fast_batches;
alter function admit_fast rename to real_fast;
create function admit_fast(batch_partition[], request[]) returns boolean language plpgsql as $$
begin
  if current_setting('test.fast')::boolean then
    if real_fast($1, $2) then
      return nextval('public.fast_batches') > 0;
    end if;
  end if;
  return false;
end $$;

-- Makes a run independent of the one before.
create procedure public.restart(fast boolean) language plpgsql as $$
declare
  name regclass;
begin
  perform set_config('test.fast', fast::text, true), setseed(0);
  for name in
    select oid from pg_class where relkind = 'S' and relnamespace = 'escapement'::regnamespace
  loop
    execute format('alter sequence %s restart 1000', name);
  end loop;
  alter sequence task_id restart 7000000000;
end $$;

-- Admits requests, given as JSON objects with times in seconds from now, from two partitions.
create function public.admit_json(requests jsonb, hold text) returns setof text language sql as $$
  select a::text
  from (select array_agg(position order by partition) as at, array_agg(topic_id) as topics
        from ingest_position) p,
    (select array_agg(partition_index) as partitions, array_agg(record_offset) as offsets,
            array_agg(refused) as refused, array_agg(source) as sources, array_agg(event_id) as ids,
            array_agg(tenant) as tenants, array_agg(kind) as kinds, array_agg(subject) as subjects,
            array_agg(to_micros(now()) + issued * 1000000) as issued,
            array_agg(to_micros(now()) + due * 1000000) as due,
            array_agg(to_micros(now()) + expires * 1000000) as expires,
            array_agg(max_attempts) as tries, array_agg(content_type) as types,
            array_agg(value) as data, array_agg(traceparent) as traces,
            array_agg(baggage) as baggage
     from jsonb_populate_recordset(null::request, requests)) r,
    admit('{requests,requests}', topics, '{0,1}', at, array[at[1] + 10, at[2] + 10], '{1,2}',
      partitions, offsets, refused, refused, sources, ids, tenants, kinds, subjects, issued, due,
      expires, tries, types, data, data, array[hold, hold], traces, p_baggage => baggage) a;
$$;
