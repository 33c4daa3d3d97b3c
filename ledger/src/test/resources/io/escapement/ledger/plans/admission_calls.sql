-- For AdmissionPlanPostgresTest.
set search_path = escapement, public;
select define_kind('note', p_routing => 'PREFERENCE'),
       set_preference('acme', 'anna', 'local', null, true), set_tenant('acme'),
       set_tenant('full', 0), set_tenant('small', 1000, 10);

-- Admits requests that were due a second ago and are a minute old.
create function public.admit_late(topic uuid, first bigint, ids text[], kind text) returns bigint
language sql as $$
  select count(*)
  from (select array_agg(1) as ones, array_agg(0::bigint) as offsets, array_agg(null::text) as nulls,
               array_agg('/s'::text) as sources, array_agg('acme'::text) as tenants,
               array_agg(kind) as kinds, array_agg('anna'::text) as subjects,
               array_agg((extract(epoch from now()) * 1e6 - 6e7)::bigint) as issued,
               array_agg((extract(epoch from now()) * 1e6 - 1e6)::bigint) as due,
               array_agg('x'::bytea) as data
        from unnest(ids)) r,
    admit('{requests}', array[topic], '{0}', array[first], '{1}', null, ones, offsets, nulls, nulls,
      sources, ids, tenants, kinds, subjects, issued, due, null, null, nulls, data, data,
      p_defer => true);
$$;

-- What ingest and applications call for each request.
create function public.every_call(run text) returns void
language plpgsql as $$
declare
  topic constant uuid := gen_random_uuid();
begin
  perform admit_late(topic, null, array[run || 'a', run || 'b'], 'work');
  perform admit_late(topic, 1, array[run || 'a', run || 'c'], 'work');
  perform admit_late(topic, 1, array[run || 'd'], 'note');
  perform command('requests', topic, 0, 1, 1, 0, null, null, '/s', run, 'escapement.cancel',
    json_build_object('event_id', run || 'd')::text, '', '', now(), null, null, true);
  perform read_ahead(topic, 0, 1, 3, null, '{2}', '{/s}', array[run || '2'], '{escapement.cancel}',
    array[json_build_object('event_id', run || 'c')::text], '{""}', '{""}', null);
  perform admit_late(topic, 1, array[run || 'e'], 'work');
  perform run_stored_command();
  perform partitions_behind();
  perform release_deferred(topic, 0, 1, now(), 10);
  perform enqueue('/s', run || t || n, 'work', repeat('x', 20), t)
  from unnest('{acme,full,small}'::text[]) t, generate_series(1, 4) n;
  perform reschedule_request('/s', run || id, now()), cancel('/s', run || id)
  from unnest('{acme1,b}'::text[]) id;
  perform decide_enqueued((decide_enqueued(null, false, 6)).snapshot, false, 6);
  perform decide_enqueued(null, true, 6);
end $$;

create function public.fill(size int) returns void
language plpgsql as $$
declare
  ids constant text[] := array(select generate_series(1, size)::text);
  topic constant uuid := gen_random_uuid();
begin
  perform admit_late(topic, null, ids, 'note');
  insert into budget (tenant, max_tasks, max_bytes) select id, 1, 1 from unnest(ids) id;
  insert into enqueued (source, event_id, tenant, kind, value, waiting)
  select '/s', t || id, t, 'work', repeat('x', 20)::bytea, t <> 'acme'
  from unnest('{full,small,acme}'::text[]) t, unnest(ids) id;
  insert into operator_action (action, target, result, source, event_id)
  select 'cancel', id, 'NOT_FOUND', 'escapement:/s', id from unnest(ids) id;
  insert into stored_command (topic, topic_id, partition, "offset", source, event_id, type, data,
    target)
  select 'requests', topic, 0, id::int, '/s', id, 'escapement.cancel', '{}', id from unnest(ids) id;
end $$;
