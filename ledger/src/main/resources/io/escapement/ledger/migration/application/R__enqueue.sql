-- Whether this session's login may use a source: operators and ingest may use any, applications
-- those that grant_source() or setup_application() allowed.
create or replace function escapement.may_use_source(p_source text) returns boolean
language plpgsql stable set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off set plan_cache_mode = force_generic_plan
as $$
begin
  return pg_has_role(session_user, 'escapement_operator', 'member')
    or pg_has_role(session_user, 'escapement_ingest', 'member')
    or exists (select from session_role r where exists (
      select from source_grant g
      where g.login = r.role and starts_with(p_source, g.prefix)
        and (not g.whole or starts_with(p_source || '/', g.prefix || '/')) offset 0));
end $$;

-- Raises an error unless this session's login may use a source.
create or replace function escapement.require_source(p_source text) returns void
language plpgsql stable security definer set search_path = escapement, pg_temp as $$
begin
  if not may_use_source(p_source) then
    raise exception 'source: % may not use %; an operator can allow it: select escapement.grant_source(%, %)',
      session_user, coalesce(cut(p_source, 255), 'null'), quote_literal(session_user),
      quote_nullable(cut(p_source, 255)) using errcode = '28000';
  end if;
end $$;

-- Allows a login, or the members of a role, to use the sources that begin with a prefix. They must
-- also be members of escapement_app.
create or replace function escapement.grant_source(p_login text, p_prefix text,
  p_reason text default null) returns void
language plpgsql security definer set search_path = escapement, pg_temp as $$
begin
  perform raise_fault(null, case
    when not exists (select from pg_roles where rolname = p_login)
      then 'there is no role ' || coalesce(cut(p_login, 255), 'null')
    when p_prefix is null then 'the prefix is missing; '''' allows every source'
  end);
  insert into source_grant values (p_login, p_prefix)
  on conflict (login, prefix) do update set whole = false;
  perform record_action('grant_source', p_login || '|' || p_prefix, p_reason, 'GRANTED');
end $$;
grant execute on function escapement.grant_source to escapement_operator;

-- Revokes a grant of grant_source().
create or replace function escapement.revoke_source(p_login text, p_prefix text,
  p_reason text default null) returns void
language plpgsql security definer set search_path = escapement, pg_temp as $$
begin
  delete from source_grant where login = p_login and prefix = p_prefix;
  perform record_action('revoke_source', concat(p_login, '|', p_prefix), p_reason,
    case when found then 'REVOKED' else 'NOT_FOUND' end);
end $$;
grant execute on function escapement.revoke_source to escapement_operator;

-- Clamps a time of a request that is enqueued now, so that it is neither in the past nor infinite.
create or replace function escapement.enqueued_micros(at timestamptz, now timestamptz)
returns bigint
language sql stable
return escapement.to_micros(least(greatest(at, now), now + interval '200 years'));

-- The time of a request that may replace others. It never decreases within a transaction, even if
-- the server's clock does. Otherwise the later request would be cancelled.
create or replace function escapement.replacement_time() returns timestamptz
language sql volatile set search_path = escapement, pg_temp as $$
  select from_micros(set_config('escapement.replacement_time',
    greatest(to_micros(clock_timestamp()),
      nullif(current_setting('escapement.replacement_time', true), '')::bigint)::text,
    true)::bigint);
$$;

-- Checks and inserts requests that have one source and time of issue, in their order.
create or replace function escapement.enqueue_requests(p_requests escapement.request[])
returns void
language plpgsql set search_path = escapement, pg_temp set plan_cache_mode = force_generic_plan
as $$
declare
  r request := p_requests[1];
  v_kind text; -- the one in f
  v_allowed text[];
  -- Both by the request's ord.
  v_key_hashes bigint[];
  v_replacement_times timestamptz[];
  v_fault text;
  v_ahead bigint;
  f record;
begin
  perform require_source(r.source);
  foreach r in array p_requests loop
    if (r.kind = v_kind) is not true then
      select k, l into f from ledger l left join kind k on k.name = r.kind and not k.retired;
      if (f.k).name is not null and array_position(v_allowed, r.kind) is null then
        perform require_kind('enqueue', r.kind);
        v_allowed := v_allowed || r.kind;
      end if;
      v_kind := r.kind;
    end if;
    v_fault := coalesce(tenant_fault(r.tenant), fault_of(r, f.k, f.l, r.issued), case
      when obstacle_of(r, f.k, f.l, r.issued) = 'oversize'
        then concat('data: more than ', (f.l).max_payload_bytes, ' bytes')
      when octet_length(r.content_type) > 1024 then 'content type: more than 1024 bytes' end);
    if v_fault is not null then
      raise exception '%', concat(case when r.ord > 1 or cardinality(p_requests) > 1 then
        concat('request ', quote_nullable(r.event_id), ': ') end, v_fault) using errcode = '22023';
    elsif (f.k).topics is not null then
      perform require_topic(r.kind, r.content_type, r.value);
      v_key_hashes[r.ord] := record_key_of(r.tenant, r.kind, r.content_type, r.value);
    end if;
    if (f.k).key_mode is not null then
      v_key_hashes[r.ord] := coalesce(enqueued_key_hash(f.k, r.subject), v_key_hashes[r.ord]);
      v_replacement_times[r.ord] := case when (f.k).key_mode = 'REPLACE' then replacement_time() end;
    end if;
  end loop;
  insert into enqueued (source, event_id, tenant, kind, subject, due_at, expires_at, max_attempts,
    content_type, value, traceparent, baggage, key_hash, enqueued_at)
  select source, event_id, tenant, kind, subject, from_micros(due), from_micros(expires),
         max_attempts, content_type, value, traceparent, baggage, v_key_hashes[ord],
         coalesce(v_replacement_times[ord], clock_timestamp())
  from unnest(p_requests);
  v_ahead := wake_ups_ahead();
  if v_ahead not between 40000 and 1000000 then -- saves the call
    perform wake_ingest(p_requests, v_ahead);
  end if;
end $$;

-- Requests work in the caller's transaction. After a commit, ingest decides the request like a
-- record of a requests topic. After a rollback, nothing is left. It takes no lock that others wait
-- for. If a budget has no room, the request waits and is not refused.
--
-- It raises an error for every fault that it can detect now. Defaults: due now, no expiry, the
-- tries of the kind.
drop function if exists escapement.enqueue(text, text, text, text, text, timestamptz, text, timestamptz,
  int, text, text);
create or replace function escapement.enqueue(p_source text, p_id text, p_kind text, p_value text,
  p_tenant text, p_due timestamptz default null, p_subject text default null,
  p_expires timestamptz default null, p_max_attempts int default null,
  p_content_type text default 'application/json', p_traceparent text default null,
  p_baggage text default null)
returns void
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  c_now constant timestamptz := clock_timestamp();
  r request;
begin
  r.ord := 1;
  r.source := p_source;
  r.event_id := p_id;
  r.tenant := p_tenant;
  r.kind := p_kind;
  r.subject := p_subject;
  r.issued := to_micros(c_now);
  r.due := enqueued_micros(p_due, c_now);
  r.expires := case when p_expires is not null then enqueued_micros(p_expires, c_now) end;
  r.max_attempts := p_max_attempts;
  r.content_type := p_content_type;
  r.value := convert_to(p_value, 'UTF8');
  r.traceparent := valid_traceparent(p_traceparent);
  r.baggage := valid_baggage(p_baggage);
  perform enqueue_requests(array[r]);
end $$;
grant execute on function escapement.enqueue to escapement_app, escapement_operator;

-- enqueue() for many requests of one source, kind, tenant and trace. The n-th request has the n-th
-- id, value, due time and subject. It is much cheaper than one call for each.
drop function if exists escapement.enqueue_all(text, text[], text, text[], text, timestamptz[]),
  escapement.enqueue_all(text, text[], text, text[], text, timestamptz[], text, text[]);
create or replace function escapement.enqueue_all(p_source text, p_ids text[], p_kind text,
  p_values text[], p_tenant text, p_due timestamptz[] default null, p_traceparent text default null,
  p_subjects text[] default null, p_baggage text default null)
returns void
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  c_now constant timestamptz := clock_timestamp();
  -- A slice has the lower bound 1, whatever that of the array is.
  c_ids constant text[] := p_ids[:];
  c_values constant text[] := p_values[:];
  c_due constant timestamptz[] := p_due[:];
  c_subjects constant text[] := p_subjects[:];
  v_requests request[];
  r request;
begin
  if p_ids is null or cardinality(p_ids) is distinct from cardinality(p_values)
     or cardinality(p_ids) <> cardinality(p_due)
     or array_position(p_ids, null) > 0 or array_position(p_values, null) > 0 then
    raise exception 'each request needs an id, a value and, if there are due times, one of them'
      using errcode = '22023';
  elsif cardinality(p_ids) <> cardinality(p_subjects) then
    raise exception 'p_subjects: % subjects for % ids; give one for each, null for none',
      cardinality(p_subjects), cardinality(p_ids) using errcode = '22023';
  elsif cardinality(p_ids) = 0 then
    return;
  end if;
  r.source := p_source;
  r.tenant := p_tenant;
  r.kind := p_kind;
  r.issued := to_micros(c_now);
  r.content_type := 'application/json';
  r.traceparent := valid_traceparent(p_traceparent);
  r.baggage := valid_baggage(p_baggage);
  for i in 1 .. cardinality(p_ids) loop
    r.ord := i;
    r.event_id := c_ids[i];
    r.subject := c_subjects[i];
    r.due := enqueued_micros(c_due[i], c_now);
    r.value := convert_to(c_values[i], 'UTF8');
    v_requests[i] := r;
  end loop;
  perform enqueue_requests(v_requests);
end $$;
grant execute on function escapement.enqueue_all to escapement_app, escapement_operator;
