-- An application's list of its own tasks. It has the requests with the id KIND/ID, by kind and id. That
-- position stays the same when a request is decided, runs, or is rescheduled or replaced.
--
-- There are two ways to find the next ids: read all ids in their order, or read all candidates from the
-- sections of find_tasks() and sort them. The first is cheap if many tasks match, the second if few do.
-- So they take turns with growing limits, until one of them has filled the page.
--
-- The helpers run with the planner settings of internal_list_tasks().

-- The id under which an application knows a request: the reverse of newest_id(). It lacks the suffix of a
-- replacement, or of a copy that release 0.3.0 has made. An application's own id may look like these.
create or replace function escapement.application_id(p_source text, p_event_id text) returns text
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  c_stem constant text := regexp_replace(p_event_id, '(~[0-9a-f]{15}|/retry-[0-9]+)$', '');
begin
  if c_stem is not distinct from p_event_id then
    return p_event_id;
  end if;
  return case
    when exists (select from reused_id where source = p_source and event_id = p_event_id) then p_event_id
    when starts_with(newest_id(p_source, c_stem), c_stem || '/retry-') then c_stem
    when starts_with(p_event_id, c_stem || '~') and newest_id(p_source, c_stem) <> c_stem then c_stem
    else p_event_id end;
end $$;

-- About p_limit entries after the id p_after, in the order of the list. They have all rows of their last id.
create or replace function escapement.own_id_entries(p_source text, p_kinds text[], p_after text,
  p_undecided_only boolean, p_limit int) returns escapement.list_entry[]
language plpgsql stable set search_path = escapement, pg_temp set enable_sort = off set jit = off as $$
declare
  c_first_kind constant text := split_part(p_after, '/', 1);
  v_entries list_entry[] := '{}';
  v_kind text;
  v_from text;
  v_last text;
  r record;
begin
  foreach v_kind in array p_kinds loop
    continue when v_kind < c_first_kind;
    v_from := case when v_kind = c_first_kind then p_after else v_kind || '/' end;
    for r in
      (select event_id, null::bigint as task from enqueued
       where source = p_source and event_id > v_from order by event_id)
      union all
      (select event_id, first_task from intent
       where namespace = p_source and event_id > v_from and not p_undecided_only order by event_id)
      union all
      (select event_id, null from reused_id
       where source = p_source and event_id > v_from and not p_undecided_only order by event_id)
      order by event_id
    loop
      exit when is_past(r.event_id, v_kind || '/');
      continue when not starts_with(r.event_id, v_kind || '/');
      if cardinality(v_entries) >= p_limit and r.event_id <> v_last then
        return v_entries;
      end if;
      v_entries := v_entries || (null, null, null, r.event_id, r.task)::list_entry;
      v_last := r.event_id;
    end loop;
  end loop;
  return v_entries;
end $$;

-- Entries that include all matching tasks, in no order. Null if there are p_limit or more. It needs a
-- subject, or states other than DONE and CANCELLED: the section "ended" has those only for a day.
create or replace function escapement.own_candidates(p_source text, p_kinds text[], p_states text[],
  p_tenant text, p_subject text, p_after text, p_limit int) returns escapement.list_entry[]
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  v_entries list_entry[];
begin
  if p_subject is not null then
    v_entries := subject_entries(p_subject, p_tenant, null, p_limit) || array(
      select (null, null, null, event_id, null)::list_entry from enqueued
      where hashtextextended(subject, 0) = hashtextextended(p_subject, 0) and subject is not null limit p_limit);
  else
    v_entries := array(
      select (null, null, null, null, e.task)::list_entry
      from (select distinct s.section, l
            from (values ('SCHEDULED', 'timers'), ('SCHEDULED', 'withheld'), ('RUNNING', 'running'),
                         ('UNKNOWN', 'retrying'), ('UNKNOWN', 'parked'), ('QUARANTINED', 'quarantined'),
                         ('FAILED', 'ended')) s(state, section)
              cross join unnest(p_kinds) k(name)
              -- Only timers have an index by both kind and tenant. Running tasks have none by kind.
              cross join list_ranges(s.section, (lower(s.state), case when s.section <> 'running' then k.name end,
                case when s.section = 'timers' then p_tenant end, null, null, null, null, null)::task_filter) l
            where s.state = any(p_states)) r
        cross join range_entries(r.section, r.l, null, null, p_limit) e
      limit p_limit);
    if 'SCHEDULED' = any(p_states) then
      v_entries := v_entries || own_id_entries(p_source, p_kinds, p_after, true, p_limit - cardinality(v_entries));
    end if;
  end if;
  return case when cardinality(v_entries) < p_limit then v_entries end;
end $$;

-- The application's ids of some entries that are after p_after and up to p_until, in the order of the list.
-- It leaves out those that the task's row already rules out.
create or replace function escapement.own_ids(p_entries escapement.list_entry[], p_source text,
  p_kinds text[], p_states text[], p_tenant text, p_after text, p_until text)
returns table (kind text, id text)
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  return query
    select distinct n.kind, a.id
    from unnest(p_entries) e
      left join lateral (select * from task t where t.id = e.task offset 0) t on true
      cross join application_id(p_source, case
        when t.tenant <> p_tenant or t.state in ('DONE', 'FAILED', 'CANCELLED') and t.state::text <> all(p_states) then null
        else coalesce(e.id, (select case when i.namespace = p_source then i.event_id end
                             from intent i where i.id = t.intent_id)) end) a(id)
      cross join split_part(a.id, '/', 1) n(kind)
    where n.kind = any(p_kinds) and n.kind <> a.id and (n.kind, a.id) > (split_part(p_after, '/', 1), p_after)
      and (p_until is null or (n.kind, a.id) <= (split_part(p_until, '/', 1), p_until))
    order by 1, 2;
end $$;

-- The kinds that a list reads, in their order. A null p_kinds means all that the login may read. Otherwise
-- one of them must exist: the others may be former names that this ledger has never had.
create or replace function escapement.listed_kinds(p_source text, p_kinds text[]) returns text[]
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  c_kinds constant text[] := array(
    select name from kind
    where coalesce(name = any(p_kinds), routing = 'FIXED' and topics is null) and strpos(name, '/') = 0
    order by name);
begin
  perform require_source(p_source);
  if p_kinds is null then
    return kinds_with_right('read', c_kinds);
  end if;
  perform require_task_kind('read', p_source, k) from unnest(coalesce(nullif(c_kinds, '{}'), p_kinds)) k;
  return c_kinds;
end $$;

-- One page of a source's tasks that match all given filters, decided or not. Each row is what find_task()
-- returns for its id. If more may match, a last row has only next_page; pass that as p_after to go on.
--
-- A page ends early after 16 MiB of data. Without a subject, a search that includes DONE or CANCELLED
-- examines about 10,000 tasks at most, so its page can be short or empty. Takes no lock.
create or replace function escapement.internal_list_tasks(p_source text, p_kinds text[] default null,
  p_states text[] default null, p_tenant text default null, p_subject text default null,
  p_after text default null, p_limit int default 100)
returns table (id text, state text, due_at timestamptz, tenant text, kind text, subject text, data bytea,
  attempts int, failure text, next_page text)
language plpgsql stable security definer set search_path = escapement, pg_temp
  -- no plans with scans of whole tables; see docs/decisions/0010
  set enable_seqscan = off set enable_bitmapscan = off set jit = off set plan_cache_mode = force_generic_plan
as $$
declare
  c_most_examined constant int := 10000;
  c_most_bytes constant int := 16 << 20;
  c_candidates_per_id constant int := 10; -- a candidate is much cheaper to read than an id is to examine
  c_all_states constant text[] := '{SCHEDULED,RUNNING,UNKNOWN,QUARANTINED,DONE,FAILED,CANCELLED}';
  c_states constant text[] := coalesce(p_states, c_all_states);
  c_has_candidates constant boolean := p_subject is not null or not c_states && '{DONE,CANCELLED}';
  c_kinds constant text[] := listed_kinds(p_source, p_kinds);
  v_after text := coalesce(p_after, '');
  v_step int := p_limit + 1;
  v_examined int := 0;
  v_listed int := 0;
  v_bytes int := 0;
  v_entries list_entry[];
  v_until text;
  v_next text;
  r record;
begin
  perform raise_fault('limit', 'must be from 1 to 1000') where coalesce(p_limit, 0) not between 1 and 1000;
  perform raise_fault('states', 'must be of ' || array_to_string(c_all_states, ', ')) where not c_states <@ c_all_states;
  <<search>>
  loop
    v_entries := case when c_has_candidates then
      own_candidates(p_source, c_kinds, c_states, p_tenant, p_subject, v_after, c_candidates_per_id * v_step) end;
    v_until := null;
    if v_entries is null then
      v_entries := own_id_entries(p_source, c_kinds, v_after, false, v_step);
      v_until := case when cardinality(v_entries) >= v_step then v_entries[cardinality(v_entries)].id end;
    end if;
    for r in select * from own_ids(v_entries, p_source, c_kinds, c_states, p_tenant, v_after, v_until) loop
      select s.state, s.due_at, s.tenant, s.kind, s.subject, s.data, s.attempts, s.failure
        into state, due_at, tenant, kind, subject, data, attempts, failure
      from stored_request(p_source, newest_id(p_source, r.id), r.kind) s
      where s.kind = r.kind and s.state = any(c_states)
        and (p_tenant is null or s.tenant = p_tenant) and (p_subject is null or s.subject = p_subject);
      continue when not found;
      if v_listed = p_limit or v_bytes >= c_most_bytes then
        v_next := id;
        exit search;
      end if;
      id := r.id;
      return next;
      v_listed := v_listed + 1;
      v_bytes := v_bytes + coalesce(octet_length(data), 0);
    end loop;
    exit when v_until is null;
    v_after := v_until;
    v_examined := v_examined + cardinality(v_entries);
    if v_examined >= c_most_examined and not c_has_candidates then
      v_next := v_until;
      exit;
    end if;
    v_step := 2 * v_step;
  end loop;
  return query select null, null, null::timestamptz, null, null, null, null::bytea, null::int, null, v_next
    where v_next is not null;
end $$;
grant execute on function escapement.internal_list_tasks to escapement_app, escapement_operator;
