-- Whether a kind grant's pattern includes a kind.
create or replace function escapement.covers_kind(pattern text, kind text) returns boolean
language sql immutable
return pattern = kind or right(pattern, 1) = '*' and starts_with(kind, left(pattern, -1));
revoke all on function escapement.covers_kind from public;

-- Those of p_kinds for which the session's login has a right: 'enqueue', 'claim' or 'read'. Null
-- stands for all kinds, and is the answer only if the login is not restricted.
--
-- A login is restricted if it, or a role that it is a member of, has ever had a kind grant.
-- Operators and ingest never are, and readers may read everything.
create or replace function escapement.kinds_with_right(p_right text, p_kinds text[] default null)
returns text[]
language plpgsql stable set search_path = escapement, pg_temp
  -- Callers switch it off, and these tables are small.
  set enable_seqscan = on
as $$
declare
  v_grants kind_grant[];
begin
  v_grants := array(
    select g from kind_grant g
    where pg_has_role(session_user, to_regrole(quote_ident(g.login)), 'member'));
  if cardinality(v_grants) = 0 then
    return p_kinds;
  end if;
  if pg_has_role(session_user, 'escapement_operator', 'member')
     or pg_has_role(session_user, 'escapement_ingest', 'member')
     or p_right = 'read' and pg_has_role(session_user, 'escapement_reader', 'member') then
    return p_kinds;
  end if;
  return array(
    select k.name from unnest(coalesce(p_kinds, array(select name from kind))) k(name)
    where exists (
      select from unnest(v_grants) g
      where case p_right when 'enqueue' then g.may_enqueue when 'claim' then g.may_claim
                         when 'read' then g.may_read end
        and covers_kind(g.pattern, k.name)));
end $$;
revoke all on function escapement.kinds_with_right from public;

-- Those of p_kinds whose tasks the session's login may claim and see. Null stands for all kinds, and
-- is the answer only if the login is not restricted.
--
-- serves() ignores a worker's kinds for external channels. To restrict those tasks too, compare
-- their kinds with granted_kinds(null), or leave out denied_kinds().
create or replace function escapement.granted_kinds(p_kinds text[]) returns text[]
language plpgsql stable security definer set search_path = escapement, pg_temp as $$
begin
  return kinds_with_right('claim', p_kinds);
end $$;
revoke all on function escapement.granted_kinds from public;
grant execute on function escapement.granted_kinds to escapement_dispatcher;

-- The kinds whose tasks the session's login may not claim. Never null.
create or replace function escapement.denied_kinds() returns text[]
language plpgsql stable set search_path = escapement, pg_temp set enable_seqscan = on as $$
declare
  c_granted constant text[] := kinds_with_right('claim');
begin
  if c_granted is null then
    return '{}';
  end if;
  return array(select name from kind where name <> all(c_granted));
end $$;
revoke all on function escapement.denied_kinds from public;

-- p_tasks, with null in place of each task that the session's login may not claim.
create or replace function escapement.granted_tasks(p_tasks bigint[]) returns bigint[]
language plpgsql stable set search_path = escapement, pg_temp
  set enable_seqscan = off set jit = off
as $$
declare
  c_granted constant text[] := kinds_with_right('claim');
begin
  if c_granted is null then
    return p_tasks;
  end if;
  return array(
    select (select t.id from task t where t.id = u.id and t.kind = any(c_granted))
    from unnest(p_tasks) with ordinality u(id, ord) order by u.ord);
end $$;
revoke all on function escapement.granted_tasks from public;

-- Raises an error unless the session's login has a right for a kind.
create or replace function escapement.require_kind(p_right text, p_kind text) returns void
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  if cardinality(kinds_with_right(p_right, array[p_kind])) = 0 then
    raise exception 'type: % may not % requests of the kind %; an operator can allow it: select escapement.grant_kind(%, %)',
      session_user, replace(p_right, 'enqueue', 'enqueue, cancel or reschedule'),
      coalesce(cut(p_kind, 255), 'null'), quote_literal(session_user),
      quote_nullable(cut(p_kind, 255)) using errcode = '28000';
  end if;
end $$;
revoke all on function escapement.require_kind from public;
