-- Whether a kind grant's pattern includes a kind.
create or replace function escapement.covers_kind(pattern text, kind text) returns boolean
language sql immutable
return pattern = kind or right(pattern, 1) = '*' and starts_with(kind, left(pattern, -1));

-- The roles that the session's login is a member of, directly or not.
create or replace function escapement.login_memberships() returns name[]
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  return array(
    with recursive r(id) as (
      select to_regrole(quote_ident(session_user))::oid
      union select unnest(array(select roleid from pg_auth_members where member = r.id)) from r)
    select pg_get_userbyid(id) from r offset 1);
end $$;

-- The names whose grants apply to this session. A search usually ends at the first.
create or replace view escapement.session_role as
  select session_user as role union all select unnest(escapement.login_memberships());

-- Extends each login's default grant APPLICATION.* to the other kinds that its application owns. A
-- stored grant for the kind's name overrides it, even a revoked one.
create or replace view escapement.owner_grant as
  select a.login, d.kind as pattern, r.*, source as owner
  from escapement.kind_declaration d join escapement.application_login a using (source),
    lateral (select may_enqueue, may_claim, may_read from escapement.kind_grant g
             where g.login = a.login and g.pattern = substr(a.source, 2) || '.*') r
  where not starts_with(d.kind, substr(source, 2) || '.') and not exists (
    select from escapement.kind_grant g where g.login = a.login and g.pattern = d.kind);

-- The session's grants whose patterns include a kind. It looks up each prefix of the kind, so other
-- grants cost nothing. It has no settings of its own, so that it is inlined.
create or replace function escapement.session_grants(p_kind text) returns setof escapement.kind_grant
language sql stable begin atomic
  select g.* from escapement.session_role r cross join lateral (
    select * from escapement.owner_grant where login = r.role and pattern = p_kind
    union all
    select g.*
    from (select p_kind union all
          select left(p_kind, generate_series(0, least(length(p_kind), 255))) || '*') p(pattern),
      lateral (select * from escapement.kind_grant where login = r.role and pattern = p.pattern offset 0) g) g;
end;

-- Whether the session's login needs grants for a right: 'enqueue', 'claim' or 'read'. A login is
-- restricted once it, or one of its roles, has had a kind grant. Operators and ingest are never
-- restricted, and readers are not restricted for reading.
create or replace function escapement.is_restricted(p_right text) returns boolean
language plpgsql stable set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off
as $$
begin
  if pg_has_role(session_user, 'escapement_operator', 'member')
     or pg_has_role(session_user, 'escapement_ingest', 'member')
     or p_right = 'read' and pg_has_role(session_user, 'escapement_reader', 'member') then
    return false;
  end if;
  -- A separate statement, because the next one is several times more expensive to set up.
  perform from kind_grant limit 1;
  if found then
    perform from session_role r where exists (select from kind_grant where login = r.role offset 0) limit 1;
  end if;
  return found;
end $$;

-- Whether the session's login has a right for a kind, by the complete rules. Only a grant by an
-- operator covers the kinds of other applications.
create or replace function escapement.has_right(p_right text, p_kind text) returns boolean
language plpgsql stable set search_path = escapement, pg_temp
  set plan_cache_mode = force_generic_plan
as $$
begin
  if not is_restricted(p_right) then
    return true;
  end if;
  return exists (
    select from session_grants(p_kind) g
    where case p_right when 'enqueue' then g.may_enqueue when 'claim' then g.may_claim
                       when 'read' then g.may_read end
      and not exists (select from kind_declaration d where d.kind = p_kind
                        and d.source <> g.source and not may_use_source(d.source)));
end $$;

-- has_right(), but it first tries the usual ways to have all rights. Each table that a statement names
-- costs time, even if it is not read. So each way has a small statement of its own.
create or replace function escapement.may_use_kind(p_right text, p_kind text) returns boolean
language plpgsql stable set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off set plan_cache_mode = force_generic_plan
as $$
declare
  v_owner text;
begin
  if pg_has_role(session_user, 'escapement_ingest', 'member') then
    return true;
  end if;
  -- A grant for the kind's first word, by an operator or for the kind's owner.
  select source into v_owner from kind_grant
  where login = session_user and pattern = left(p_kind, strpos(p_kind, '.')) || '*' and may_enqueue and may_claim;
  if v_owner is not null then
    perform from kind_declaration where kind = p_kind and source = v_owner;
  end if;
  if found then
    return true;
  end if;
  -- An operator's grant for the kind's name.
  perform from kind_grant where login = session_user and pattern = p_kind and may_enqueue and may_claim and source is null;
  if not found then
    -- The login belongs to the kind's owner, and has lost no right.
    perform from application_login
    where login = session_user and source = (select source from kind_declaration where kind = p_kind)
      and not exists (select from kind_grant where login = session_user and not (may_enqueue and may_claim));
  end if;
  return found or has_right(p_right, p_kind);
end $$;

-- The kinds of p_kinds for which the session's login has a right. A null p_kinds means all kinds.
-- The result is null only if p_kinds is null and the login is not restricted.
create or replace function escapement.kinds_with_right(p_right text, p_kinds text[] default null)
returns text[]
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  if not is_restricted(p_right) then
    return p_kinds;
  end if;
  return array(select k from unnest(coalesce(p_kinds, array(select name from kind))) k
               where may_use_kind(p_right, k));
end $$;

-- Those of p_kinds whose tasks the session's login may claim and see; null as in kinds_with_right().
create or replace function escapement.granted_kinds(p_kinds text[]) returns text[]
language sql stable security definer set search_path = escapement, pg_temp
return escapement.kinds_with_right('claim', p_kinds);
grant execute on function escapement.granted_kinds to escapement_dispatcher;

-- p_tasks, with null in place of each task that the session's login may not claim.
create or replace function escapement.granted_tasks(p_tasks bigint[]) returns bigint[]
language plpgsql stable set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off set plan_cache_mode = force_generic_plan
as $$
declare
  v_kinds text[];
  v_granted text[];
begin
  if not is_restricted('claim') then
    return p_tasks;
  end if;
  v_kinds := array(select (select t.kind from task t where t.id = u.id) from unnest(p_tasks) u(id));
  v_granted := kinds_with_right('claim', array(select distinct unnest(v_kinds)));
  return array(select case when u.kind = any(v_granted) then u.id end
               from unnest(p_tasks, v_kinds) with ordinality u(id, kind, ord) order by u.ord);
end $$;

-- Raises an error unless the session's login has a right for a kind.
create or replace function escapement.require_kind(p_right text, p_kind text) returns void
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  if not may_use_kind(p_right, p_kind) then
    raise exception 'type: % may not % requests of the kind %; an operator can allow it: %',
      session_user, replace(p_right, 'enqueue', 'enqueue, cancel or reschedule'), coalesce(cut(p_kind, 255), 'null'),
      case when p_right <> 'claim' and exists (select from kind where name = p_kind and name = 'kafka' and topics is not null)
        then 'escapement setup APPLICATION --topic TOPIC'
        else format('select escapement.grant_kind(%L, %L)', session_user, cut(p_kind, 255)) end
      using errcode = '28000';
  end if;
end $$;
