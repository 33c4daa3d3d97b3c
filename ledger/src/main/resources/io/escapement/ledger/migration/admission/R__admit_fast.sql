-- The fast path of admission. It takes a batch if all requests are new and valid, have no keys or
-- records, and fit into their budgets. AdmissionPathsPostgresTest checks that it writes the same
-- rows as admit_general().
--
-- For a small batch, each call spends most of its time setting up plans and expressions. So the
-- statements are small, and work that only some requests need is in separate branches.
--
-- These functions use the planner settings of their callers.

-- Adds up the tasks and bytes of each tenant. "tenants" is null unless all budgets exist and have room.
create or replace function escapement.fitting_charges(p_tenants text[], p_tasks bigint[], p_bytes bigint[],
  out tenants text[], out tasks bigint[], out bytes bigint[])
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  v_all_tasks bigint := 0;
  v_all_bytes bigint := 0;
  v_own_tasks bigint := 0; -- those within their tenants' reservations
  v_own_bytes bigint := 0;
  b budget;
begin
  if cardinality(p_tenants) > 1 then
    select array_agg(u.tenant), array_agg(u.tasks), array_agg(u.bytes) into p_tenants, p_tasks, p_bytes
    from (select tenant, sum(u.tasks)::bigint as tasks, sum(u.bytes)::bigint as bytes
          from unnest(p_tenants, p_tasks, p_bytes) u(tenant, tasks, bytes) group by tenant order by tenant) u;
  end if;
  for n in 1 .. cardinality(p_tenants) loop
    select * into b from budget where tenant = p_tenants[n] order by era desc limit 1;
    if not found or not has_room(b, p_tasks[n], p_bytes[n]) then
      return;
    elsif b.reserved_tasks > 0 or b.reserved_bytes > 0 then
      v_own_tasks := v_own_tasks + within_reservation(b.reserved_tasks, b.used_tasks, p_tasks[n]);
      v_own_bytes := v_own_bytes + within_reservation(b.reserved_bytes, b.used_bytes, p_bytes[n]);
    end if;
    v_all_tasks := v_all_tasks + p_tasks[n];
    v_all_bytes := v_all_bytes + p_bytes[n];
  end loop;
  select * into b from budget where tenant = '' order by era desc limit 1;
  if has_room(b, v_all_tasks, v_all_bytes)
     and has_shared_room(b, v_all_tasks - v_own_tasks, v_all_bytes - v_own_bytes) then
    tenants := p_tenants;
    tasks := p_tasks;
    bytes := p_bytes;
  end if;
end $$;

-- Writes the batch. If any request does not qualify for the fast path, it writes nothing and
-- returns false.
create or replace function escapement.admit_fast(p_partitions escapement.batch_partition[],
  p_requests escapement.request[]) returns boolean
language plpgsql set search_path = escapement, pg_temp as $$
declare
  c_now constant bigint := to_micros(now());
  l ledger;
  k kind;
  p batch_partition;
  r request;
  v_kinds kind[];
  v_kind_names text[];
  v_namespace text;
  v_channels text[];
  v_id bigint;
  v_slot int;
  v_due bigint;
  v_ids bigint[];
  v_namespaces text[];
  v_sources text[];
  v_event_ids text[];
  v_tenants text[];
  v_counts bigint[];
  v_bytes bigint[];
  v_tasks new_task[];
  v_told text;
  v_hints text;
  v_lines text[];
  v_charges record;
begin
  select * into l from ledger;
  foreach r in array p_requests loop
    if k.name is distinct from r.kind then
      k := v_kinds[array_position(v_kind_names, r.kind)];
      if k.name is null then
        select * into k from kind where name = r.kind;
        v_kinds := v_kinds || k;
        v_kind_names := v_kind_names || r.kind;
      end if;
    end if;
    if r.refused is not null or k.key_mode is not null and r.subject is not null or k.topics is not null
       or fault_of(r, k, l, c_now) is not null or obstacle_of(r, k, l, c_now) is not null then
      return false;
    end if;
    if k.routing = 'PREFERENCE' then
      v_namespace := recipient(r.tenant, r.subject);
      v_channels := enabled_channels(k.channels, r.tenant, r.subject);
      v_id := task_ids(greatest(cardinality(v_channels), 1));
    else
      v_namespace := r.source;
      v_channels := k.channels;
      v_id := nextval('task_id');
    end if;
    v_slot := slot_of(v_namespace, r.event_id);
    v_due := due_micros(r.due, r.issued, r.schedule, c_now);
    v_ids[r.ord] := v_id;
    v_namespaces[r.ord] := v_namespace;
    v_sources[r.ord] := r.source;
    v_event_ids[r.ord] := r.event_id;
    v_tenants[r.ord] := r.tenant;
    v_counts[r.ord] := cardinality(v_channels);
    v_bytes[r.ord] := cardinality(v_channels) * octet_length(r.value)::bigint;
    v_told := null;
    v_hints := null;
    for n in 1 .. cardinality(v_channels) loop
      v_tasks := v_tasks || row(v_id + n - 1, v_id, r.tenant, r.kind, v_channels[n], k.queue, v_slot,
        octet_length(r.value), from_micros(v_due), coalesce(r.max_attempts, k.max_attempts), r.max_attempts,
        from_micros(r.expires), r.schedule)::new_task;
      v_told := concat_ws(',', v_told, concat(v_id + n - 1, ':SCHEDULED:', v_due));
      v_hints := concat_ws(chr(10), v_hints, hint_line(k.queue, v_id + n - 1, r.tenant, v_slot, v_due));
    end loop;
    p := p_partitions[r.partition_index];
    v_lines[r.ord] := concat_ws(chr(10), case when r.partition_index is not null then
      receipt_line('accepted', p.topic, p.partition, r.record_offset, r.tenant, r.kind, v_namespace,
        r.event_id, null, v_told, null) end, v_hints);
  end loop;

  perform from generate_subscripts(v_event_ids, 1) n
  where exists (select from enqueued e where e.cancelled
                  and e.source || chr(1) || e.event_id = v_sources[n] || chr(1) || v_event_ids[n] offset 0);
  if found or v_lines is null then
    return false;
  end if;
  foreach p in array p_partitions loop
    continue when p.topic_id is null;
    perform from ingest_position
    where topic_id = p.topic_id and partition = p.partition and position = p.next_offset and held_since is not null;
    if found then
      return false;
    end if;
  end loop;
  v_charges := fitting_charges(v_tenants, v_counts, v_bytes);
  if v_charges.tenants is null then
    return false;
  end if;

  -- The unique index finds known requests. Looking for them first would search it twice.
  begin
    insert into intent (id, namespace, event_id, tenant, kind, subject, slot, first_task, task_count,
      content_type, value, issued_at, last_issued_at, traceparent, baggage)
    select v_ids[ord], v_namespaces[ord], event_id, tenant, kind, subject, slot_of(v_namespaces[ord], event_id),
           v_ids[ord], v_counts[ord], content_type, value, from_micros(issued), from_micros(issued), traceparent,
           baggage
    from unnest(p_requests) order by 2, 3;
  exception when unique_violation then
    return false;
  end;
  if v_sources <> v_namespaces then
    insert into intent_source (source, event_id, intent_id)
    select v_sources[n], v_event_ids[n], v_ids[n] from generate_subscripts(v_ids, 1) n
    where v_sources[n] <> v_namespaces[n];
  end if;
  insert into task (id, intent_id, tenant, kind, channel, queue, slot, bytes, due_at, tries_left, max_attempts,
    expires_at, schedule, state)
  select *, 'SCHEDULED' from unnest(v_tasks);
  insert into outbox (events) values (array_to_string(v_lines, chr(10)));
  -- After the inserts, to keep the locks on the budgets short.
  perform charge_budgets(v_charges.tenants, v_charges.tasks, v_charges.bytes);
  return true;
end $$;
