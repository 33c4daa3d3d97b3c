-- Reserves consecutive ids and returns the first. The sequence gives each session blocks of 32 ids.
-- If a range spans two blocks that are not adjacent, it is discarded and the next range is tried.
create or replace function escapement.task_ids(p_count int) returns bigint
language plpgsql set search_path = escapement, pg_temp as $$
declare
  v_first bigint;
  v_last bigint;
begin
  loop
    v_first := nextval('task_id');
    v_last := v_first;
    for i in 2 .. p_count loop
      v_last := nextval('task_id');
    end loop;
    if v_last = v_first + p_count - 1 then
      return v_first;
    end if;
  end loop;
end $$;

-- The namespace of a notification's identity. Percent signs and slashes in the tenant are encoded,
-- so that two recipients never share a namespace.
create or replace function escapement.recipient(tenant text, subject text) returns text
language sql immutable parallel safe
return 'escapement:' || replace(replace(tenant, '%', '%25'), '/', '%2F') || '/' || subject;

-- The namespace of a request's identity: the recipient of a notification, otherwise the source.
create or replace function escapement.identity_namespace(routing text, source text, tenant text,
  subject text) returns text
language sql immutable parallel safe
return coalesce(case when routing = 'PREFERENCE' then escapement.recipient(tenant, subject) end,
  source);

-- The namespace of an enqueued request's identity.
create or replace function escapement.namespace_of(p_request escapement.enqueued) returns text
language sql stable set search_path = escapement, pg_temp as $$
  select identity_namespace(routing, p_request.source, p_request.tenant, p_request.subject)
  from kind where name = p_request.kind;
$$;
