-- Whether a source grant includes a source.
create or replace function escapement.covers_source(prefix text, whole boolean, source text)
returns boolean
language sql immutable
return starts_with(source, prefix)
  and (not whole or source = prefix or starts_with(source, prefix || '/'));
revoke all on function escapement.covers_source from public;

-- Whether this session's login may use a source: operators and ingest may use any, applications
-- those that grant_source() or setup_application() allowed.
create or replace function escapement.may_use_source(p_source text) returns boolean
language plpgsql stable set search_path = escapement, pg_temp
  -- Callers switch it off, and this table is small.
  set enable_seqscan = on
as $$
begin
  return exists (select from source_grant g
                 where covers_source(g.prefix, g.whole, p_source)
                   and pg_has_role(session_user, to_regrole(quote_ident(g.login)), 'member'))
    or pg_has_role(session_user, 'escapement_operator', 'member')
    or pg_has_role(session_user, 'escapement_ingest', 'member');
end $$;
revoke all on function escapement.may_use_source from public;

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
revoke all on function escapement.require_source from public;

-- Allows a login, or the members of a role, to use the sources that begin with a prefix. They must
-- also be members of escapement_app.
create or replace function escapement.grant_source(p_login text, p_prefix text,
  p_reason text default null) returns void
language plpgsql security definer set search_path = escapement, pg_temp as $$
begin
  if not exists (select from pg_roles where rolname = p_login) then
    raise exception 'there is no role %', coalesce(cut(p_login, 255), 'null')
      using errcode = '22023';
  end if;
  if p_prefix is null then
    raise exception 'the prefix is missing; '''' allows every source' using errcode = '22023';
  end if;
  insert into source_grant values (p_login, p_prefix)
  on conflict (login, prefix) do update set whole = false;
  perform record_action('grant_source', p_login || '|' || p_prefix, p_reason, 'GRANTED');
end $$;
revoke all on function escapement.grant_source from public;
grant execute on function escapement.grant_source to escapement_operator;

-- Takes back what grant_source() allowed.
create or replace function escapement.revoke_source(p_login text, p_prefix text,
  p_reason text default null) returns void
language plpgsql security definer set search_path = escapement, pg_temp as $$
begin
  delete from source_grant where login = p_login and prefix = p_prefix;
  perform record_action('revoke_source', concat(p_login, '|', p_prefix), p_reason,
    case when found then 'REVOKED' else 'NOT_FOUND' end);
end $$;
revoke all on function escapement.revoke_source from public;
grant execute on function escapement.revoke_source to escapement_operator;

-- Asks for work in the caller's transaction: after the commit, ingest decides the request like a
-- record of a requests topic, and after a rollback nothing is left. Takes no lock that others wait
-- for. A request for which a budget has no room waits, and is not refused.
--
-- What can be known to be wrong is an error at once. Defaults: due now, no expiry, the tries of the
-- kind.
drop function if exists escapement.enqueue(text, text, text, text, text, timestamptz, text, timestamptz,
  int, text);
create or replace function escapement.enqueue(p_source text, p_id text, p_kind text, p_value text,
  p_tenant text, p_due timestamptz default null, p_subject text default null,
  p_expires timestamptz default null, p_max_attempts int default null,
  p_content_type text default 'application/json', p_traceparent text default null)
returns void
language plpgsql security definer set search_path = escapement, pg_temp
  set plan_cache_mode = force_generic_plan
as $$
declare
  c_now constant timestamptz := clock_timestamp();
  c_now_micros constant bigint := extract(epoch from c_now) * 1000000;
  -- Without infinite times, which have no number.
  v_due constant timestamptz := least(greatest(p_due, c_now), c_now + interval '200 years');
  v_expires constant timestamptz := case when p_expires is not null then
    least(greatest(p_expires, c_now), c_now + interval '200 years') end;
  v_value constant bytea := convert_to(p_value, 'UTF8');
  v_routing text;
  v_max_bytes int;
  v_strangers boolean; -- tenants that nobody has configured are admitted
  v_granted boolean;
  v_restricted boolean;
  v_wrong text;
begin
  -- One query, because this is called for each request. Null if the login of a grant was dropped.
  select k.routing, l.max_payload_bytes, l.default_tenant_tasks > 0, exists (
           select from source_grant g where covers_source(g.prefix, g.whole, p_source)
             and pg_has_role(session_user, to_regrole(quote_ident(g.login)), 'member')), exists (
           select from kind_grant g
           where pg_has_role(session_user, to_regrole(quote_ident(g.login)), 'member'))
    into v_routing, v_max_bytes, v_strangers, v_granted, v_restricted
  from ledger l left join kind k on k.name = p_kind and not k.retired;
  if not v_granted then
    perform require_source(p_source);
  end if;
  if v_restricted and v_routing is not null then
    perform require_kind('enqueue', p_kind);
  end if;
  v_wrong := case
    when v_routing is null
      then concat('type: no kind ''', cut(p_kind, 128), ''' is defined; define_kind() creates it')
    when octet_length(v_value) > v_max_bytes then concat('data: more than ', v_max_bytes, ' bytes')
    when octet_length(p_content_type) > 1024 then 'content type: more than 1024 bytes'
    when tenant_fault(p_tenant) is not null then tenant_fault(p_tenant)
    when p_max_attempts not between 1 and 1000 then 'maxattempts: must be from 1 to 1000'
    else request_fault(p_source, p_id, p_tenant, p_subject, v_value, c_now_micros,
      (extract(epoch from v_due) * 1000000)::bigint,
      (extract(epoch from v_expires) * 1000000)::bigint, c_now_micros)
  end;
  if v_wrong is null and v_routing = 'PREFERENCE' then
    v_wrong := case
      when p_subject is null
        then 'subject: required, because the recipient''s preferences decide'
      when octet_length(recipient(p_tenant, p_subject)) > 1024
        then 'subject: too long together with the tenant'
    end;
  end if;
  if v_wrong is null and not v_strangers
     and not exists (select from budget b where b.tenant = p_tenant and b.configured) then
    v_wrong := 'tenant: unknown, and unknown tenants are not admitted';
  end if;
  if v_wrong is not null then
    raise exception '%', v_wrong using errcode = '22023';
  end if;
  insert into enqueued (source, event_id, tenant, kind, subject, due_at, expires_at, max_attempts,
    content_type, value, traceparent)
  values (p_source, p_id, p_tenant, p_kind, p_subject, v_due, v_expires, p_max_attempts,
    p_content_type, v_value,
    substring(p_traceparent from '^00-[0-9a-f]{32}-[0-9a-f]{16}-[0-9a-f]{2}$'));
end $$;
revoke all on function escapement.enqueue from public;
grant execute on function escapement.enqueue to escapement_app, escapement_operator;

-- The same for many requests of one source, kind and tenant: the n-th has the n-th id, value and due
-- time. Costs little more than inserting the rows.
create or replace function escapement.enqueue_all(p_source text, p_ids text[], p_kind text,
  p_values text[], p_tenant text, p_due timestamptz[] default null)
returns void
language plpgsql security definer set search_path = escapement, pg_temp
  set plan_cache_mode = force_generic_plan
as $$
declare
  c_now constant timestamptz := clock_timestamp();
  c_now_micros constant bigint := extract(epoch from c_now) * 1000000;
  -- A slice begins at 1, whatever the array does.
  c_ids constant text[] := p_ids[:];
  c_values constant text[] := p_values[:];
  c_due constant timestamptz[] := p_due[:];
  v_wrong text;
begin
  if p_ids is null or cardinality(p_ids) is distinct from cardinality(p_values)
     or cardinality(p_ids) <> cardinality(p_due)
     or array_position(p_ids, null) > 0 or array_position(p_values, null) > 0 then
    raise exception 'each request needs an id, a value and, if there are due times, one of them'
      using errcode = '22023';
  elsif cardinality(p_ids) = 0 then
    return;
  end if;
  -- Checks what all of them have in common.
  perform enqueue(p_source, c_ids[1], p_kind, c_values[1], p_tenant, c_due[1]);
  with added as (
    insert into enqueued (source, event_id, tenant, kind, due_at, content_type, value)
    select p_source, u.id, p_tenant, p_kind,
           least(greatest(u.due, c_now), c_now + interval '200 years'), 'application/json',
           convert_to(u.value, 'UTF8')
    from unnest(c_ids[2:], c_values[2:], c_due[2:]) u(id, value, due)
    returning event_id, due_at, value
  )
  select concat('request ', quote_nullable(f.event_id), ': ', f.fault) into v_wrong
  from (
    select a.event_id, case
             when octet_length(a.value) > l.max_payload_bytes
               then concat('data: more than ', l.max_payload_bytes, ' bytes')
             else request_fault(p_source, a.event_id, p_tenant, null, a.value, c_now_micros,
               (extract(epoch from a.due_at) * 1000000)::bigint, null, c_now_micros) end as fault
    from added a cross join ledger l
  ) f
  where f.fault is not null limit 1;
  if v_wrong is not null then
    raise exception '%', v_wrong using errcode = '22023';
  end if;
end $$;
revoke all on function escapement.enqueue_all from public;
grant execute on function escapement.enqueue_all to escapement_app, escapement_operator;
