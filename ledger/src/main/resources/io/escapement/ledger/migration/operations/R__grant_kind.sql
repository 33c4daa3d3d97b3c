-- Raises an error unless a role exists and kind grants would restrict it.
create or replace function escapement.require_restrictable(p_login text) returns void
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  c_role constant oid := (select oid from pg_roles where rolname = p_login);
begin
  perform raise_fault(null, case
    when c_role is null then 'there is no role ' || coalesce(cut(p_login, 255), 'null')
    when pg_has_role(c_role, 'escapement_operator', 'member')
      then p_login || ' has the rights of escapement_operator and can''t be restricted; it needs no grant to use a kind.'
        ' To restrict an application, give it a login without them'
    when pg_has_role(c_role, 'escapement_ingest', 'member')
      then p_login || ' may run ingest, as after setup --with-server, and can''t be restricted; it needs no grant to use a'
        ' kind or to publish. To allow a topic: escapement setup APPLICATION --topic TOPIC'
  end);
end $$;

-- Stores a grant, also for a kind that does not exist yet.
create or replace function escapement.store_kind_grant(p_login text, p_kind text, p_enqueue boolean,
  p_claim boolean, p_reason text) returns void
language plpgsql set search_path = escapement, pg_temp as $$
begin
  perform raise_fault('grant_kind', 'the kind and the rights must not be null; ''*'' allows every kind')
  where p_kind is null or p_enqueue is null or p_claim is null;
  perform raise_fault('grant_kind', 'a prefix has at most 255 bytes, followed by one *')
  where octet_length(p_kind) > 256 or p_kind like '%*%*';
  insert into kind_grant values (p_login, p_kind, p_enqueue, p_claim, true)
  on conflict (login, pattern) do update
  set may_enqueue = p_enqueue, may_claim = p_claim, may_read = true, source = null;
  delete from topic_grant where login = p_login and p_enqueue and covers_kind(p_kind, kind);
  perform record_action('grant_kind', p_login || '|' || p_kind, p_reason,
    concat_ws(' ', 'GRANTED', case when p_enqueue then 'enqueue' end,
      case when p_claim then 'claim' end, 'read'));
end $$;

-- Lets a login, or the members of a role, use a kind. p_kind may end with "*", which stands for any
-- text. With its first grant, a login loses all other kinds. Every grant allows history(). A grant
-- with the same login and p_kind is replaced.
create or replace function escapement.grant_kind(p_login text, p_kind text,
  p_enqueue boolean default true, p_claim boolean default true, p_reason text default null)
returns void
language plpgsql security definer set search_path = escapement, pg_temp as $$
begin
  perform require_restrictable(p_login);
  perform raise_fault(null, format('there is no kind %s; define it first, or end a prefix with *', cut(p_kind, 255)))
  where right(p_kind, 1) <> '*' and not exists (select from kind where name = p_kind);
  perform store_kind_grant(p_login, p_kind, p_enqueue, p_claim, p_reason);
end $$;
grant execute on function escapement.grant_kind to escapement_operator;

-- Revokes one row of kind_grants. The login stays restricted, even if it has no grant left. Returns
-- REVOKED or NOT_FOUND.
create or replace function escapement.revoke_kind(p_login text, p_kind text,
  p_reason text default null) returns text
language plpgsql security definer set search_path = escapement, pg_temp as $$
begin
  insert into kind_grant select * from owner_grant where login = p_login and pattern = p_kind
  on conflict do nothing;
  update kind_grant set may_enqueue = false, may_claim = false, may_read = false
  where login = p_login and pattern = p_kind and may_read;
  return record_action('revoke_kind', concat(p_login, '|', p_kind), p_reason,
    case when found then 'REVOKED' else 'NOT_FOUND' end);
end $$;
grant execute on function escapement.revoke_kind to escapement_operator;

-- The logins that are restricted to some kinds, with their grants, also revoked ones.
create or replace view escapement.kind_grants as
  select login::text, pattern as kind, may_enqueue, may_claim, may_read
  from (table escapement.kind_grant union all table escapement.owner_grant) g;
grant select on escapement.kind_grants to escapement_operator, escapement_reader;
