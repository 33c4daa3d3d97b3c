-- p_kind with a key mode, its group and its longest wait. Raises an error if they are invalid.
create or replace function escapement.with_key_mode(p_kind escapement.kind, p_mode text,
  p_group text, p_max_wait interval) returns escapement.kind
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  c_mode constant text := upper(p_mode);
begin
  perform raise_fault(concat('kind ', cut(p_kind.name, 255)), case
    when c_mode is null or c_mode not in ('NONE', 'ORDERED', 'REPLACE')
      then format('the key mode must be NONE, ORDERED or REPLACE, not %L', cut(p_mode, 255))
    when octet_length(p_group) not between 1 and 255 or p_group ~ '[\u0001-\u001f\u007f-\u009f]'
      then format('the key group %s must have 1 to 255 bytes, without control characters',
        to_json(cut(p_group, 255)))
    when p_group is not null and c_mode = 'NONE'
      then format('the key group %L needs the key mode ORDERED or REPLACE', p_group)
    when p_max_wait is not null and c_mode <> 'REPLACE'
      then format('the longest wait %s needs the key mode REPLACE', p_max_wait)
    when p_max_wait not between '1 millisecond' and '365 days'
      then format('the longest wait must be from 1 millisecond to 365 days, not %s', p_max_wait)
  end);
  p_kind.key_mode := nullif(c_mode, 'NONE');
  p_kind.key_group := nullif(p_group, p_kind.name);
  p_kind.max_wait := p_max_wait;
  return p_kind;
end $$;

-- p_kind with the key space of its group. If several groups have that name, it takes the first of
-- these:
--   1. with p_shared, a group that an operator has set for another kind
--   2. a group that the kind had before, so that its stored tasks keep their order
--   3. the group of one of p_owner's kinds, or one that an operator has set for a kind that the login
--      may claim
--   4. with p_shared, the group of another application
--   5. a new group
create or replace function escapement.with_key_space(p_kind escapement.kind, p_owner text,
  p_shared boolean) returns escapement.kind
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  c_group constant text := coalesce(p_kind.key_group, p_kind.name);
  c_old constant text := (select key_space_of(k) from kind k where name = p_kind.name);
  v record;
begin
  select s.space, c.choice, array_agg(s.space) over () as taken,
         array_agg(s.space) over (partition by c.choice) as equal into v
  from kind k left join kind_declaration d on d.kind = k.name,
    unnest(k.former_key_spaces || key_space_of(k)) with ordinality s(space, ordinal),
    lateral (select s.space is not distinct from key_space_of(k) as in_use,
                    d.source is null or 'key_mode' = any(d.overridden) as by_operator) u,
    lateral (select case when k.name = p_kind.name then 2
      when p_shared and in_use and by_operator then 1
      when d.source = p_owner then 3
      when (in_use or d.source is null) and by_operator and may_use_kind('claim', k.name) then 3
      when p_shared and in_use then 4 else 5 end) c(choice)
  where p_kind.key_mode is not null and split_part(s.space, chr(2), 1) = c_group
  -- A kind goes back to its first group when an operator no longer shares another.
  order by c.choice, in_use and (p_shared or c.choice <> 2) desc, by_operator, s.ordinal, k.name limit 1;
  if v.choice = 4 and v.space <> any(v.equal) then
    raise exception 'kind %: several applications have a key group %; first call set_key_mode() for a kind of the one to share',
      p_kind.name, c_group using errcode = '22023';
  elsif v.choice = 5 or not found and p_kind.key_mode is not null then
    v.space := concat_ws(chr(2), c_group, p_owner);
    while v.space = any(v.taken) loop
      v.space := v.space || chr(2);
    end loop;
  end if;
  p_kind.key_space := nullif(v.space, c_group);
  if c_old <> all(p_kind.former_key_spaces || coalesce(v.space, '')) then
    p_kind.former_key_spaces := p_kind.former_key_spaces || c_old;
  end if;
  return p_kind;
end $$;

-- Sets what the subject of a kind's later requests means:
--   NONE     nothing
--   ORDERED  it is a key: its tasks run one at a time, in the order of acceptance
--   REPLACE  the same, and a request replaces the key's task of this kind that has not started
--
-- Kinds with the same p_group share their keys; null is the kind's name. With p_max_wait, a task is
-- due at most that long after the first request that it has replaced. These three settings take
-- precedence over an application's code, until reset_kind().
create or replace function escapement.set_key_mode(p_kind text, p_mode text,
  p_group text default null, p_max_wait interval default null, p_reason text default null)
returns void
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  v_new kind;
begin
  perform require_known('kind', p_kind);
  perform lock_kind(p_kind), lock_name('key group', coalesce(p_group, p_kind));
  v_new := with_key_mode((select k from kind k where name = p_kind), p_mode, p_group, p_max_wait);
  perform raise_fault('kind ' || p_kind, 'it belongs to a Kafka channel, so its key mode can''t change')
  where v_new.topics is not null;
  v_new := with_key_space(v_new, (select source from kind_declaration where kind = p_kind),
    p_shared => p_group is not null);
  -- If the kind's group joins another group of that name, its other kinds move too and keep their
  -- common order.
  with moved as (
    update kind k set key_space = v_new.key_space, former_key_spaces = former_key_spaces || key_space_of(k)
    where name <> p_kind and coalesce(key_group, name) = p_group and key_space_of(k) <> key_space_of(v_new)
      and key_space_of(k) = (select key_space_of(o) from kind o where name = p_kind) returning name
  )
  update kind_declaration set overridden = overridden || 'key_mode'::text
  where (kind = p_kind or kind in (table moved)) and 'key_mode' <> all(overridden);
  update kind set key_mode = v_new.key_mode, key_group = v_new.key_group, max_wait = v_new.max_wait,
    key_space = v_new.key_space, former_key_spaces = v_new.former_key_spaces
  where name = p_kind;
  perform record_action('set_key_mode', p_kind, p_reason,
    concat('mode ', upper(p_mode), ', group ' || p_group, ', longest wait ' || p_max_wait));
end $$;
grant execute on function escapement.set_key_mode to escapement_operator;
