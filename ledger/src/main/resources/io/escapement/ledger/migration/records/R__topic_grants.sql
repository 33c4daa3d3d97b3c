-- Raises an error if the session's login may not publish a valid record.
create or replace function escapement.require_topic(p_kind text, p_content_type text, p_value bytea) returns void
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  c_topics constant text[] := array(
    select unnest(g.topics) from topic_grant g where g.kind = p_kind and g.login in (select role from session_role));
  v_topic text;
begin
  -- Such a request would share its keys with the producers of the delayed topics.
  if is_delayed(p_content_type) and is_restricted('enqueue') then
    raise exception 'content type: % is reserved; leave it out', p_content_type using errcode = '28000';
  elsif c_topics = '{}' or not is_restricted('enqueue') then
    return;
  end if;
  v_topic := record_of(p_content_type, p_value) ->> 'topic';
  if v_topic is not null and not exists (select from unnest(c_topics) t where covers_kind(t, v_topic)) then
    raise exception 'topic: % may not publish to %; an operator can allow it with: escapement setup APPLICATION --topic %',
      session_user, v_topic, v_topic using errcode = '28000';
  end if;
end $$;

-- Lets a login publish to some more topics of the channel "kafka", and nothing else; for "escapement
-- setup". It defines the channel if that is missing. A login that may publish to all topics keeps that right.
create or replace function escapement.internal_grant_topics(p_login text, p_topics text[]) returns void
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  c_kind constant text := 'kafka';
  v_allowed text[];
begin
  perform lock_name('kind', c_kind);
  v_allowed := coalesce((select topics from kind where name = c_kind), '{}');
  perform define_kafka_channel(c_kind, v_allowed || array(select distinct unnest(p_topics) except select unnest(v_allowed)),
    p_reason => 'setup')
  where not p_topics <@ v_allowed;

  if not pg_has_role(p_login, 'escapement_operator', 'member') and not exists (
    select from kind_grant g
    where g.may_enqueue and covers_kind(g.pattern, c_kind) and pg_has_role(p_login, to_regrole(quote_ident(g.login)), 'member'))
  then
    perform store_kind_grant(p_login, c_kind, true,
      exists (select from kind_grant where login = p_login and pattern = c_kind and may_claim), 'setup');
    insert into topic_grant values (p_login, c_kind, '{}');
  end if;
  update topic_grant set topics = array(select unnest(topics) union select unnest(p_topics) order by 1)
  where login = p_login and kind = c_kind;
end $$;
grant execute on function escapement.internal_grant_topics to escapement_operator;
