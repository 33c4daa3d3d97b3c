-- Why the session's login may not declare anything for a source, with the fix; null if it may.
create or replace function escapement.declarer_fault(p_source text, p_what text) returns text
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  if not may_use_source(p_source) then
    return format('%s may not use the source %s; an administrator can allow it: '
      'select escapement.setup_application(%L, p_application => %L)',
      session_user, cut(p_source, 255), session_user, ltrim(cut(p_source, 255), '/'));
  elsif not pg_has_role(session_user, 'escapement_dispatcher', 'member') then
    return format('%s does not run tasks; let the application that runs them declare the %s',
      session_user, p_what);
  end if;
  return null;
end $$;

-- Why the session's login may not declare a kind, with the fix; null if it may. The login needs the
-- source, the role escapement_dispatcher and a grant to claim the kind. An application's login
-- needs no grant for a new name, unless another login has a grant for that name. Another
-- application's default grant is ignored if it covers kinds that this application already owns. The
-- caller checks the owner.
create or replace function escapement.declaration_fault(p_source text, p_name text, p_new boolean)
returns text
language sql stable set search_path = escapement, pg_temp as $$
  select coalesce(declarer_fault(p_source, 'kind'),
    (select 'it belongs to a Kafka channel, which all publishers share; only an operator can change it'
     from kind where name = p_name and topics is not null and is_restricted('claim')), case
    when bool_or(g.may_claim and g.pattern <> '*') then null
    when p_new and exists (
      select from kind_grant o
      where o.may_claim and o.pattern <> '*' and covers_kind(o.pattern, p_name)
        and not pg_has_role(session_user, to_regrole(quote_ident(o.login)), 'member')
        and (o.source is null or not exists (
          select from kind_declaration where source = p_source and covers_kind(o.pattern, kind))))
      then 'its name is granted to another login'
    when may_use_kind('claim', p_name) then null
    when p_new and count(*) = 0 and p_source in (
      select a.source from application_login a join session_role r on r.role = a.login) then null
    else session_user || ' may not run it'
  end || format('; an operator can allow it: select escapement.grant_kind(%L, %L)', session_user,
    case when p_new then p_name || '*' else p_name end))
  from session_grants(p_name) g;
$$;

-- Some columns of a row, for jsonb_populate_record().
create or replace function escapement.columns_of(p_row jsonb, p_columns text[]) returns jsonb
language sql stable
return (select jsonb_object_agg(c, p_row -> c) from unnest(p_columns) c);

-- p_code, with the values of p_old in the columns p_overridden. A value from the code is adjusted
-- if it conflicts with an overridden one.
create or replace function escapement.with_overrides(p_code escapement.kind, p_old escapement.kind,
  p_overridden text[]) returns escapement.kind
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  v_new kind := jsonb_populate_record(p_code, columns_of(to_jsonb(p_old), p_overridden || case
    when 'key_mode' = any(p_overridden) then '{key_group, max_wait, key_space, former_key_spaces}'::text[] end));
begin
  if 'lease' = any(p_overridden) or 'channels' = any(p_overridden)
     and exists (select from channel where name = any(p_old.channels) and timeout >= v_new.lease) then
    v_new.lease := p_old.lease;
    v_new.timeout := greatest(v_new.timeout, p_old.lease);
  elsif 'timeout' = any(p_overridden) then
    v_new.lease := least(v_new.lease, p_old.timeout);
  end if;
  if 'backoff_base' = any(p_overridden) then
    v_new.backoff_cap := greatest(v_new.backoff_cap, p_old.backoff_base);
  elsif 'backoff_cap' = any(p_overridden) then
    v_new.backoff_base := least(v_new.backoff_base, p_old.backoff_cap);
  end if;
  return v_new;
end $$;

-- Creates or changes a kind as an application's code declares it. p_source is the application's
-- source, and a null argument means the default. It never changes a value that an operator has set
-- with define_kind(), a retired kind, or the kind of an application whose source the login may not
-- use. It raises an error if the kind is invalid, if it is missing and the login may not create it,
-- or if it belongs to another application and is not granted.
--
-- "result" is CREATED, CHANGED, UNCHANGED or REFUSED. "note" says why the kind differs from the
-- code, if it does. "queue" is the kind's queue, and "queues" has all queues in which its tasks can
-- wait. It locks and writes only if something changes.
drop function if exists escapement.declare_kind(text, text, text, text, int, interval, interval,
  interval, interval), escapement.declare_kind(text, text, text, text, int, interval, interval,
  interval, interval, text, text, interval);
create or replace function escapement.declare_kind(p_source text, p_name text, p_queue text,
  p_channel text default null, p_max_attempts int default null, p_lease interval default null,
  p_timeout interval default null, p_backoff_base interval default null,
  p_backoff_cap interval default null, p_key_mode text default null, p_key_group text default null,
  p_max_wait interval default null, p_publish_result boolean default null,
  out result text, out note text, out queue text, out queues text[])
language plpgsql security definer set search_path = escapement, pg_temp
  -- Undoes limit_idle() on return.
  set idle_in_transaction_session_timeout = '10s'
as $$
declare
  c_channel constant text := coalesce(p_channel, 'local');
  v_locked boolean := false;
  v_stored record;
  v_old kind;
  v_declared kind_declaration;
  v_foreign boolean;
  v_code kind;
  v_new kind;
begin
  perform require_kind_name(p_name);
  -- The name may become the pattern of a grant.
  perform raise_fault('kind ' || cut(p_name, 255), 'needs a source, a queue and a name without *')
  where strpos(p_name, '*') > 0 or p_queue is null or p_source is null;
  loop
    select k, d into v_stored
    from kind k left join kind_declaration d on d.kind = k.name where k.name = p_name;
    v_old := v_stored.k;
    v_declared := v_stored.d;
    v_code := with_defaults(v_old);
    v_code.name := p_name;
    v_code.queue := p_queue;
    v_code.channels := array[c_channel];
    v_new := with_defaults(null);
    v_code.max_attempts := coalesce(p_max_attempts, v_new.max_attempts);
    v_code.publish_result := coalesce(p_publish_result, v_new.publish_result);
    -- Defaults are adjusted to fit the declared values and the channel.
    v_code.lease := coalesce(p_lease, least(p_timeout, interval '1 hour', greatest(v_new.lease,
      (select 2 * c.timeout from channel c where c.name = c_channel))));
    v_code.timeout := coalesce(p_timeout, greatest(v_new.timeout, v_code.lease));
    v_code.backoff_base := coalesce(p_backoff_base, least(v_new.backoff_base, p_backoff_cap));
    v_code.backoff_cap := coalesce(p_backoff_cap, greatest(v_new.backoff_cap, p_backoff_base));
    v_code := with_key_mode(v_code, coalesce(p_key_mode, 'NONE'), p_key_group, p_max_wait);
    v_code := with_key_space(v_code, p_source, p_shared => false);

    v_foreign := v_declared.source is not null and not v_declared.released
      and not may_use_source(v_declared.source);
    note := coalesce(declaration_fault(p_source, p_name, v_old.name is null), case
      when v_old.retired then 'it is retired; an operator can undo that with define_kind()'
      when v_old.routing = 'PREFERENCE' then 'it is routed by preference'
      when v_foreign then format('the application %s has declared it; choose another name, or let an '
        'operator hand it over: select escapement.reset_kind(%L)', v_declared.source, p_name)
    end);
    -- Unless a grant names the kind, the two applications use the same name by accident.
    if note is not null and (v_old.name is null or v_foreign and may_use_kind('claim', p_name)
       and not exists (select from session_grants(p_name) where pattern <> '*' and source is null)) then
      raise exception 'kind %: %', cut(p_name, 255), note using errcode = '28000';
    elsif note is not null then
      result := 'REFUSED';
      v_new := v_old;
      exit;
    end if;

    if v_old.name is not null and v_declared.kind is null then
      v_new := v_old;
      note := 'an operator has defined it';
    else
      v_new := with_overrides(v_code, v_old, v_declared.overridden);
      note := 'an operator has set ' || array_to_string(v_declared.overridden, ', ');
    end if;
    note := case when v_new is distinct from v_code then
      format('%s; to apply the code at the next start: select escapement.reset_kind(%L)',
        note, p_name) end;
    if v_new is not distinct from v_old
       and (v_declared.kind is null or v_declared.source = p_source and not v_declared.released) then
      result := 'UNCHANGED';
      exit;
    end if;

    if v_locked then
      -- A dispatcher that may claim every kind would call the channel for this login.
      if v_new.channels is distinct from v_old.channels and c_channel <> all(local_channels()) then
        perform lock_name('kinds of channel', c_channel);
        if exists (select from kind where c_channel = any(channels) and not may_use_kind('claim', name)) then
          raise exception 'kind %: kinds of other logins use the channel %; an operator can allow it with define_kind() and grant_kind()',
            p_name, c_channel using errcode = '28000';
        end if;
      end if;
      perform store_kind(v_new);
      insert into kind_declaration (kind, source) values (p_name, p_source)
      on conflict (kind) do update set source = p_source, released = false;
      result := case when v_old.name is null then 'CREATED' else 'CHANGED' end;
      perform record_action('declare_kind', p_name, p_source, result);
      exit;
    end if;
    -- After the locks, everything is read again, because another instance may have been faster. The
    -- source is locked first, so that instances that declare several kinds in one transaction can't
    -- deadlock.
    perform lock_name('source', p_source), lock_kind(p_name, array[c_channel]);
    v_locked := true;
  end loop;
  queue := v_new.queue;
  queues := array(select r.queue from route r where r.kind = p_name union select v_new.queue
                  order by 1);
end $$;
grant execute on function escapement.declare_kind to escapement_app, escapement_dispatcher;

-- Returns control of a kind to the code. The next declaration by a login that may claim the kind
-- applies in full, whatever operators or other applications have set. Nothing changes until then.
create or replace function escapement.reset_kind(p_name text, p_reason text default null)
returns void
language plpgsql security definer set search_path = escapement, pg_temp as $$
begin
  perform require_known('kind', p_name);
  perform lock_kind(p_name);
  insert into kind_declaration (kind) values (p_name)
  on conflict (kind) do update set released = true, overridden = '{}';
  perform record_action('reset_kind', p_name, p_reason, 'RESET');
end $$;
grant execute on function escapement.reset_kind to escapement_operator;

-- The queues in which tasks of some kinds can wait, without the kinds that the login may not claim.
create or replace function escapement.internal_kind_queues(p_kinds text[])
returns table (kind text, queue text, is_current boolean, retired boolean)
language sql stable security definer set search_path = escapement, pg_temp as $$
  select distinct k.name, r.queue, r.queue = k.queue, k.retired
  from kind k join route r on r.kind = k.name
  where k.name = any((select kinds_with_right('claim', p_kinds))::text[]) order by 1, 2;
$$;
grant execute on function escapement.internal_kind_queues to escapement_app, escapement_dispatcher;

-- Whether a kind's tasks may go to another program than the Java application of p_source: an external
-- channel or a worker gets them, or that application has not declared the kind.
-- False if the login may not enqueue it.
create or replace function escapement.internal_is_read_elsewhere(p_source text, p_kind text) returns boolean
language sql stable security definer set search_path = escapement, pg_temp as $$
  select may_use_kind('enqueue', p_kind) and (
    exists (select from kind k left join kind_declaration d on d.kind = k.name
            where k.name = p_kind and (not k.channels && local_channels() or d.source is distinct from p_source))
    or exists (select from process where version = 'worker' and p_kind = any(kinds)));
$$;
grant execute on function escapement.internal_is_read_elsewhere to escapement_app, escapement_operator;
