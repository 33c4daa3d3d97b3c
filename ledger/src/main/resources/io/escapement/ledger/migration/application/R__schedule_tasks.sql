-- schedule_task() for up to 10,000 requests of one source and trace, with one insert. The n-th request has
-- the n-th element of each array, and its row has the ord n. A missing element is null. An id that is
-- repeated in the call is known from its second time on.
--
-- A known request "differs" unless it has the same kind, tenant, subject and bytes. Only then is its data
-- returned. If any request differs, the call enqueues nothing. Other bytes may still be the same data. If the
-- caller finds that, it repeats the call with the returned data in p_same.
create or replace function escapement.internal_schedule_tasks(p_source text, p_ids text[], p_kinds text[],
  p_values text[], p_tenants text[], p_subjects text[] default null, p_due timestamptz[] default null,
  p_delays interval[] default null, p_expires timestamptz[] default null, p_ttls interval[] default null,
  p_traceparent text default null, p_baggage text default null, p_same bytea[] default null)
returns table (ord int, differs boolean, state text, due_at timestamptz, tenant text, kind text,
  subject text, data bytea, attempts int, failure text)
language plpgsql security definer set search_path = escapement, pg_temp
  -- no plans with scans of whole tables; see docs/decisions/0010
  set enable_seqscan = off set jit = off set plan_cache_mode = force_generic_plan
as $$
declare
  c_now constant timestamptz := clock_timestamp();
  c_count constant int := cardinality(p_ids);
  c_retired constant text[] := array(
    select k from (select distinct unnest(p_kinds)) u(k) where (select retired from kind where name = k));
  v_requests request[];
  v_differs boolean := false;
  v_previous text;
  v_id text;
  v_found boolean;
  r request;
  u record;
begin
  perform raise_fault(null, case
    when c_count > 10000 then 'a call takes at most 10000 requests; split them'
    when (c_count = all(array[cardinality(p_kinds), cardinality(p_values), cardinality(p_tenants)])
          and array_position(p_ids, null) is null) is not true
      then 'each request needs an id, a kind, a value and a tenant' end);
  perform require_task_kind('enqueue', p_source, k) from (select distinct unnest(p_kinds)) n(k);
  v_requests := array_fill(null::request, array[c_count]);
  r.source := p_source;
  r.issued := to_micros(c_now);
  r.content_type := 'application/json';
  r.traceparent := valid_traceparent(p_traceparent);
  r.baggage := valid_baggage(p_baggage);
  -- By id, so that repeated ids are adjacent, and two calls lock reused ids in the same order.
  for u in
    select n.ord, n.id, n.kind, convert_to(n.value, 'UTF8') as value, n.tenant, n.subject, n.same, d.due,
           coalesce(n.expires, d.due + n.ttl) as expires,
           exists (select from intent where namespace = p_source and event_id = n.id
                   union all select from enqueued where source = p_source and event_id = n.id
                   union all select from reused_id where source = p_source and event_id = n.id) as seen
    from unnest(p_ids, p_kinds, p_values, p_tenants, p_subjects, p_due, p_delays, p_expires, p_ttls, p_same)
        with ordinality n(id, kind, value, tenant, subject, due, delay, expires, ttl, same, ord),
      lateral (select greatest(c_now, coalesce(n.due, c_now + n.delay))) d(due)
    where n.ord <= c_count
    order by n.id collate "C", n.ord
  loop
    ord := u.ord;
    v_id := u.id;
    v_found := false;
    if u.id = v_previous then
      select 'SCHEDULED', from_micros(r.due), r.tenant, r.kind, r.subject, r.value, 0, null, true
        into state, due_at, tenant, kind, subject, data, attempts, failure, v_found;
    elsif u.seen then
      for v_round in 1 .. 2 loop
        -- As in schedule_task(), it locks a reused id only if retention has deleted its newest request.
        v_id := case v_round when 1 then newest_id(p_source, u.id) else lock_newest_id(p_source, u.id) end;
        select s.state, s.due_at, s.tenant, s.kind, s.subject, s.data, s.attempts, s.failure
          into state, due_at, tenant, kind, subject, data, attempts, failure
        from stored_request(p_source, v_id, u.kind) s;
        v_found := found;
        exit when v_found or v_id = u.id;
      end loop;
    end if;

    if not v_found then
      if u.kind = any(c_retired) then
        raise exception 'the kind % is retired; an operator can undo that with define_kind()', u.kind
          using errcode = '22023';
      end if;
      r.ord := u.ord;
      r.event_id := v_id;
      r.kind := u.kind;
      r.tenant := u.tenant;
      r.subject := u.subject;
      r.value := u.value;
      r.due := enqueued_micros(u.due, c_now);
      r.expires := case when u.expires is not null then enqueued_micros(u.expires, c_now) end;
      v_requests[u.ord] := r;
      v_previous := u.id;
      return query select ord, false, 'NEW', u.due, r.tenant, r.kind, r.subject, null::bytea, 0, null;
    elsif kind <> u.kind then
      v_differs := true;
      return query select ord, true, 'UNKNOWN', null::timestamptz, u.tenant, kind, null, null::bytea, 0, null;
    else
      differs := (tenant = u.tenant and subject is not distinct from u.subject and data in (u.value, u.same)) is not true;
      data := case when differs then data end;
      v_differs := v_differs or differs;
      return next;
    end if;
  end loop;
  if not v_differs and v_previous is not null then
    perform enqueue_requests(array(select n from unnest(v_requests) n where n.ord is not null));
  end if;
end $$;
grant execute on function escapement.internal_schedule_tasks to escapement_app, escapement_operator;
