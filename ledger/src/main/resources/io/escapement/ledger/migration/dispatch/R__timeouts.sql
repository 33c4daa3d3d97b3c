-- What attempts and logs say about a timeout. renew() decides which attempts of handlers have one.

-- A time as settings and annotations have it, like 10m.
create or replace function escapement.setting_time(p_time interval) returns text
language sql immutable begin atomic
  select div(millis, u.millis_of_unit) || u.unit
  from round(extract(epoch from p_time) * 1000) millis,
    (values (3600000, 'h'), (60000, 'm'), (1000, 's'), (1, 'ms')) u(millis_of_unit, unit)
  where millis % u.millis_of_unit = 0 order by u.millis_of_unit desc limit 1;
end;

-- Names the timeout of a kind, and where it is set.
create or replace function escapement.kind_timeout_note(p_kind text) returns text
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  return (
    select format('exceeded the kind''s timeout of %s; raise it with %s', setting_time(k.timeout), case
      -- The starter declares the kind of listener retries, so the application has no annotation for it.
      when d.source is null or 'timeout' = any(d.overridden) or k.name like '%.listener-retry'
        then format('escapement.define_kind(%L, p_timeout => …)', k.name)
      when exists (select from process p where p.version <> 'worker' and k.name = any(p.kinds))
        then '@TaskKind(timeout)'
      else 'the kind''s timeout option in the code of ' || d.source end)
    from kind k left join kind_declaration d on d.kind = k.name where k.name = p_kind);
end $$;

-- The same for a channel. Only Spring applications declare channels.
create or replace function escapement.channel_timeout_note(p_channel text) returns text
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  return (
    select format('exceeded the channel''s timeout of %s; raise it with %s', setting_time(c.timeout), case
      when d.source is null or 'timeout' = any(d.overridden)
        then format('escapement.define_channel(%L, p_timeout => …)', c.name)
      else format('escapement.channels.%s.timeout or @OnSend(timeout)', c.name) end)
    from channel c left join channel_declaration d on d.channel = c.name where c.name = p_channel);
end $$;

-- What to say if running attempts don't end in time; one row for each, in order. It is null if the
-- attempt has ended, and for a handler until its timeout is about to end.
create or replace function escapement.internal_timeout_notes(p_tasks bigint[], p_attempts int[])
returns setof text
language plpgsql stable security definer set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off
as $$
begin
  return query
    select (select case when t.action <> 'RUN' then channel_timeout_note(t.channel)
                        when t.timed_out_attempt = t.attempt then kind_timeout_note(t.kind) end
            from task t where t.id = u.task and t.attempt = u.attempt and t.lease_until is not null)
    from unnest(granted_tasks(p_tasks), p_attempts) with ordinality u(task, attempt, ord) order by u.ord;
end $$;
grant execute on function escapement.internal_timeout_notes to escapement_dispatcher;
