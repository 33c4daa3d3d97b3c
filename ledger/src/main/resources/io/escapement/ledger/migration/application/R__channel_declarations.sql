-- Merges the times of p_code into the declared channel p_old, as far as they can apply now. "note"
-- says why the others can't.
create or replace function escapement.with_declared_times(p_old escapement.channel,
  p_code escapement.channel, p_overridden text[], out merged escapement.channel, out note text)
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  v_kind text;
  v_safe channel;
begin
  merged := jsonb_populate_record(p_code, columns_of(to_jsonb(p_old), p_overridden));
  if merged is distinct from p_code then
    note := format('an operator has set %s; to apply the code at the next start: '
      'select escapement.reset_channel(%L)', array_to_string(p_overridden, ', '), p_old.name);
  end if;

  select k.name into v_kind from kind k left join kind_declaration d on d.kind = k.name
  where p_old.name = any(k.channels) and k.lease <= merged.timeout
    and (d.source is null or d.overridden && '{lease, timeout}'
         or declaration_fault(d.source, k.name, false) is not null)
  limit 1;
  if found then
    merged.timeout := p_old.timeout;
    note := concat_ws('. Also, ', note, format('its timeout must be shorter than the lease of kind '
      '%s; an operator can lengthen that with define_kind()', v_kind));
  end if;

  -- The provider's new promise may not cover calls that were made before it.
  v_safe := merged;
  v_safe.settle := greatest(merged.settle, p_old.settle);
  v_safe.key_retention := least(merged.key_retention, p_old.key_retention);
  if p_old.contract = 'QUERYABLE' then
    v_safe.timeout := greatest(merged.timeout, p_old.timeout); -- see query_from()
  end if;
  if v_safe is distinct from merged and (
     exists (select from task where state = 'CLAIMED' and channel = p_old.name)
     or exists (
       select from route r join task t on t.kind = r.kind and t.channel = r.channel
       where r.channel = p_old.name
         -- The condition of the index task_troubled_by_kind.
         and t.state = 'UNKNOWN' and t.attempt > 0 and t.bytes >= 0)) then
    merged := v_safe;
    note := concat_ws('. Also, ', note, 'the new times could repeat calls whose outcome is not '
      'known yet; a start without such calls applies them, or an operator with define_channel()');
  end if;
end $$;

-- Creates an external channel, or changes its times, as an application's code declares it. p_source
-- is the application's source. It never changes a contract, a value that an operator has set, a
-- retired channel, or the channel of an application whose source the login may not use. A longer
-- timeout lengthens the leases of the application's kinds, which are declared afterwards.
--
-- "result" is CREATED, CHANGED, UNCHANGED or REFUSED. "note" says why the channel differs from the
-- code, if it does. It raises 22023 for a mistake in the code, and 28000 for a missing right. It
-- locks and writes only if something changes.
create or replace function escapement.internal_declare_channel(p_source text, p_name text,
  p_contract text, p_timeout interval, p_settle interval default null,
  p_key_retention interval default null, out result text, out note text)
language plpgsql security definer set search_path = escapement, pg_temp
  -- Undoes limit_idle() on return.
  set idle_in_transaction_session_timeout = '10s'
as $$
declare
  c_code constant channel := row(p_name, p_contract, p_timeout, p_settle, p_key_retention, false);
  c_lease constant interval := least(2 * p_timeout, interval '1 hour');
  v_locked boolean := false;
  v_stored record;
  v_times record;
  v_old channel;
  v_declared channel_declaration;
  v_new channel;
begin
  perform require_channel_name(p_name);
  perform raise_fault('channel ' || p_name, 'needs an external contract, and a timeout above 0 and below 1 hour')
  where (p_source is not null and p_contract <> 'TRANSACTIONAL' and p_timeout < c_lease) is not true;
  loop
    select c, d into v_stored
    from channel c left join channel_declaration d on d.channel = c.name where c.name = p_name;
    v_old := v_stored.c;
    v_declared := v_stored.d;
    v_new := c_code;
    result := 'REFUSED';
    note := declarer_fault(p_source, 'channel');

    if v_old.name is null then
      if note is not null then
        raise exception 'channel %: %', p_name, note using errcode = '28000';
      end if;
    elsif v_old.contract = 'TRANSACTIONAL' then
      perform raise_fault('channel ' || p_name, 'handlers serve it; choose another name');
    elsif v_declared.channel is null and v_old.contract <> p_contract then
      note := format('an operator has defined it as %s, which applies instead of %s; correct the '
        'code, or choose another name', v_old.contract, p_contract);
      return;
    elsif v_declared.source is not null and not may_use_source(v_declared.source) then
      note := coalesce(note, format('the application %s has declared it; choose another name, or '
        'let an operator hand it over: select escapement.reset_channel(%L)',
        v_declared.source, p_name));
      -- Unless an operator has shared the channel through a kind, the two applications use the same
      -- name by accident.
      if v_old.contract <> p_contract or not exists (
        select from kind k, session_grants(k.name) g
        where p_name = any(k.channels) and g.pattern <> '*' and g.may_read
          and may_use_kind('read', k.name)) then
        raise exception 'channel %: %', p_name, note using errcode = '28000';
      end if;
      return;
    elsif v_old.contract <> p_contract then
      raise exception 'channel %: its contract is % and can''t change to %, because earlier calls depend on it; restore it, or declare a channel with another name',
        p_name, v_old.contract, p_contract using errcode = '22023';
    elsif note is not null or v_old.retired then
      note := coalesce(note, 'it is retired; an operator can undo that with define_channel()');
      return;
    else
      v_times := with_declared_times(v_old, c_code,
        coalesce(v_declared.overridden, '{timeout, settle, key_retention}'));
      v_new := v_times.merged;
      note := v_times.note;
      if v_new is not distinct from v_old
         and (v_declared.channel is null or v_declared.source = p_source) then
        result := 'UNCHANGED';
        return;
      end if;
    end if;
    exit when v_locked;
    -- After the locks, everything is read again, because another instance may have been faster.
    perform lock_name('source', p_source), lock_channel(p_name); -- as in declare_kind()
    v_locked := true;
  end loop;

  update kind set lease = c_lease, timeout = greatest(timeout, c_lease)
  where p_name = any(channels) and lease <= v_new.timeout;
  perform store_channel(v_new);
  insert into channel_declaration (channel, source) values (p_name, p_source)
  on conflict (channel) do update set source = p_source;
  result := case when v_old.name is null then 'CREATED' else 'CHANGED' end;
  perform record_action('declare_channel', p_name, p_source, result);
end $$;
grant execute on function escapement.internal_declare_channel
  to escapement_app, escapement_dispatcher;

-- Returns control of a channel to the code. The next declaration with the same contract takes it
-- over and sets its times, whatever operators or other applications have set. Nothing changes until
-- then.
create or replace function escapement.reset_channel(p_name text, p_reason text default null)
returns void
language plpgsql security definer set search_path = escapement, pg_temp as $$
begin
  perform require_known('channel', p_name);
  perform lock_channel(p_name);
  insert into channel_declaration (channel) values (p_name)
  on conflict (channel) do update set source = null, overridden = '{}';
  perform record_action('reset_channel', p_name, p_reason, 'RESET');
end $$;
grant execute on function escapement.reset_channel to escapement_operator;
