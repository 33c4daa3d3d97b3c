-- A limit with its defaults. Raises an error if a value is invalid.
create or replace function escapement.checked_limit(p_scope text, p_name text, p_concurrency int,
  p_rate int, p_per interval, p_burst int) returns escapement.dispatch_limit
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  c_most_running constant int := 10000; -- each claim looks at all of them
  l dispatch_limit;
begin
  perform raise_fault(format('limit of %s %s', p_scope, p_name), case
    when p_concurrency = 0 then 'the concurrency is 0; to stop all claims, use pause()'
    when p_rate = 0 then 'the rate is 0; to stop all claims, use pause()'
    when p_concurrency not between 1 and c_most_running
      then format('the concurrency is %s; it must be from 1 to %s', p_concurrency, c_most_running)
    when p_rate < 0 then format('the rate is %s; it must be 1 or more', p_rate)
    when p_per not between '1 millisecond' and '366 days'
      then format('the period is %s; it must be from 1 millisecond to 366 days', p_per)
    when p_burst < 1 then format('the burst is %s; it must be 1 or more', p_burst)
    when p_burst is not null and p_rate is null
      then format('the burst is %s, but there is no rate; set one', p_burst)
    when p_concurrency is null and p_rate is null
      then 'set a concurrency or a rate; to remove a limit, use clear_dispatch_limit()'
  end);
  l.scope := p_scope;
  l.name := p_name;
  l.concurrency := p_concurrency;
  if p_rate is not null then
    l.rate := p_rate;
    l.per := coalesce(p_per, '1 second');
    l.burst := coalesce(p_burst, least(ceil(p_rate / extract(epoch from l.per) / 10), 1e9));
  end if;
  return l;
end $$;

-- Raises an error unless something of that scope and name exists and can have a limit.
create or replace function escapement.require_limitable(p_scope text, p_name text) returns void
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  perform raise_fault(null, case
    when p_scope is null or p_scope not in ('kind', 'channel', 'tenant')
      then 'the scope of a limit is kind, channel or tenant, not ' || coalesce(cut(p_scope, 255), 'null')
    when p_scope = 'tenant' and not exists (select from budget where tenant = p_name) then format(
      'there is no tenant %s; check the name, or create it with set_tenant()', coalesce(cut(p_name, 255), 'null'))
  end);
  perform require_known(p_scope, p_name);
end $$;

-- Creates or replaces a limit. Returns CREATED, CHANGED, UNCHANGED or OVERRIDDEN. OVERRIDDEN means
-- that p_new comes from an application and the stored limit from an operator. It locks and writes
-- only if something changes.
create or replace function escapement.store_limit(p_new escapement.dispatch_limit) returns text
language plpgsql set search_path = escapement, pg_temp set enable_seqscan = off set jit = off as $$
declare
  v_old limit_state;
  v_id int; -- once its row is locked
begin
  loop
    select * into v_old from limit_state where scope = p_new.scope and name = p_new.name;
    if found and v_old.source is null and p_new.source is not null then
      return 'OVERRIDDEN';
    elsif (v_old.concurrency, v_old.rate, v_old.per, v_old.burst, v_old.source) is not distinct from
          (p_new.concurrency, p_new.rate, p_new.per, p_new.burst, p_new.source) then
      return 'UNCHANGED';
    end if;
    exit when v_id is not null;
    perform limit_idle();
    if v_old.id is not null then
      -- After the lock, the limit is read again, because a claim or another change may have been
      -- faster.
      select id into v_id from dispatch_limit where id = v_old.id for no key update;
    else
      insert into dispatch_limit (scope, name, concurrency, rate, per, burst, source)
      values (p_new.scope, p_new.name, p_new.concurrency, p_new.rate, p_new.per, p_new.burst,
        p_new.source)
      on conflict do nothing returning id into v_id;
      insert into limit_use (limit_id) select v_id where v_id is not null;
      exit when found;
    end if;
  end loop;

  update dispatch_limit
  set concurrency = p_new.concurrency, rate = p_new.rate, per = p_new.per, burst = p_new.burst,
      source = p_new.source, changed_at = clock_timestamp()
  where id = v_id;
  update limit_use
  set tokens = case when p_new.rate is not null then least(v_old.tokens, p_new.burst) end,
      refilled_at = coalesce(v_old.at, refilled_at), full_at = null,
      tasks = array(select t.id from task t
                    where p_new.concurrency is not null and t.state = 'CLAIMED'
                      and in_lane(lane_of(p_new.scope, p_new.name), t.tenant, t.kind, t.channel))
  where limit_id = v_id;
  perform wake_lanes(array[p_new.name], false) where p_new.scope = 'tenant';
  return case when v_old.id is null then 'CREATED' else 'CHANGED' end;
end $$;

-- Limits the tasks of a kind, channel or tenant over all dispatchers, from the next claim on: at
-- most p_concurrency are claimed at once, and at most p_rate are claimed per p_per (default: a
-- second). Up to p_burst claims may be saved up. The default burst is the claims of a tenth of a
-- second, and at least one.
--
-- It replaces the whole limit. It interrupts no task and adds no tokens. Returns CREATED, CHANGED or
-- UNCHANGED.
create or replace function escapement.set_dispatch_limit(p_scope text, p_name text,
  p_concurrency int default null, p_rate int default null, p_per interval default null,
  p_burst int default null, p_reason text default null) returns text
language plpgsql security definer set search_path = escapement, pg_temp as $$
begin
  perform require_limitable(p_scope, p_name);
  return record_action('set_dispatch_limit', p_scope || ' ' || p_name, p_reason,
    store_limit(checked_limit(p_scope, p_name, p_concurrency, p_rate, p_per, p_burst)));
end $$;
grant execute on function escapement.set_dispatch_limit to escapement_operator;

-- Removes a limit. A limit that an application's code declares comes back at the application's next
-- start. Returns CLEARED or NOT_LIMITED.
create or replace function escapement.clear_dispatch_limit(p_scope text, p_name text,
  p_reason text default null) returns text
language plpgsql security definer set search_path = escapement, pg_temp as $$
begin
  delete from dispatch_limit where scope = p_scope and name = p_name;
  if found then
    perform wake_lanes(array[p_name], false) where p_scope = 'tenant';
    return record_action('clear_dispatch_limit', p_scope || ' ' || p_name, p_reason, 'CLEARED');
  end if;
  perform require_limitable(p_scope, p_name);
  return record_action('clear_dispatch_limit', p_scope || ' ' || p_name, p_reason, 'NOT_LIMITED');
end $$;
grant execute on function escapement.clear_dispatch_limit to escapement_operator;

-- Sets the limit of a kind as an application's code declares it. p_source is the application's source.
-- Without values, it removes the limit that the application has declared before. It never changes an
-- operator's limit. Raises an error if it has a limit to set or remove and the login may not declare
-- the kind.
--
-- Returns CREATED, CHANGED, CLEARED, UNCHANGED, or OVERRIDDEN if an operator's limit applies instead.
create or replace function escapement.declare_dispatch_limit(p_source text, p_kind text,
  p_concurrency int default null, p_rate int default null, p_per interval default null,
  p_burst int default null) returns text
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  c_removes constant boolean := num_nonnulls(p_concurrency, p_rate, p_burst) = 0;
  c_owner constant text := (select source from kind_declaration where kind = p_kind);
  -- A kind that was handed over may still have the limit of its former application.
  c_own_limit constant dispatch_limit := (
    select l from dispatch_limit l
    where l.scope = 'kind' and l.name = p_kind
      and (l.source = p_source or l.source is not null and c_owner = p_source));
  v_fault text;
  v_new dispatch_limit;
  v_result text;
begin
  perform raise_fault(null, 'a declared limit needs a source') where p_source is null;
  if c_removes and c_own_limit.id is null then
    return 'UNCHANGED';
  end if;
  perform require_limitable('kind', p_kind);
  v_fault := coalesce(declaration_fault(p_source, p_kind, false),
    case when c_owner is not null and not may_use_source(c_owner)
      then format('the application %s has declared the kind; an operator can limit it with '
        'set_dispatch_limit()', c_owner) end);
  if v_fault is not null then
    raise exception 'limit of kind %: %', p_kind, v_fault using errcode = '28000';
  end if;

  if c_removes then
    delete from dispatch_limit where id = c_own_limit.id and source is not null;
    v_result := case when found then 'CLEARED' else 'UNCHANGED' end;
  else
    v_new := checked_limit('kind', p_kind, p_concurrency, p_rate, p_per, p_burst);
    v_new.source := p_source;
    v_result := store_limit(v_new);
  end if;
  if v_result not in ('UNCHANGED', 'OVERRIDDEN') then
    perform record_action('declare_dispatch_limit', 'kind ' || p_kind, p_source, v_result);
  end if;
  return v_result;
end $$;
grant execute on function escapement.declare_dispatch_limit to escapement_app, escapement_dispatcher;
