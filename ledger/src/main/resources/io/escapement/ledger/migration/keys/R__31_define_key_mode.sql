-- p_kind with a key mode, its group and its longest wait. Raises an error if they are invalid.
create or replace function escapement.with_key_mode(p_kind escapement.kind, p_mode text,
  p_group text, p_max_wait interval) returns escapement.kind
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  c_fault constant text := case
    when p_mode is null or p_mode not in ('NONE', 'ORDERED', 'REPLACE')
      then format('the key mode must be NONE, ORDERED or REPLACE, not %L', cut(p_mode, 255))
    when octet_length(p_group) not between 1 and 255 or p_group ~ '[\u0001-\u001f\u007f-\u009f]'
      then format('the key group %s must have 1 to 255 bytes, without control characters',
        to_json(cut(p_group, 255)))
    when p_group is not null and p_mode = 'NONE'
      then format('the key group %L needs the key mode ORDERED or REPLACE', p_group)
    when p_max_wait is not null and p_mode <> 'REPLACE'
      then format('the longest wait %s needs the key mode REPLACE', p_max_wait)
    when p_max_wait not between '1 millisecond' and '365 days'
      then format('the longest wait must be from 1 millisecond to 365 days, not %s', p_max_wait)
  end;
begin
  if c_fault is not null then
    raise exception 'kind %: %', cut(p_kind.name, 255), c_fault using errcode = '22023';
  end if;
  p_kind.key_mode := nullif(p_mode, 'NONE');
  p_kind.key_group := nullif(p_group, p_kind.name);
  p_kind.max_wait := p_max_wait;
  return p_kind;
end $$;
revoke all on function escapement.with_key_mode from public;

-- Sets what the subject of a kind's later requests means:
--   NONE     nothing
--   ORDERED  it is a key: its tasks run one at a time, in the order of acceptance
--   REPLACE  the same, and a request replaces the key's task of this kind that was never claimed
--
-- Kinds with the same p_group share their keys; null is the kind's name. With p_max_wait, a task is
-- due at most so long after the first of the requests that it has replaced. All three take precedence
-- over an application's code, until reset_kind().
create or replace function escapement.set_key_mode(p_kind text, p_mode text,
  p_group text default null, p_max_wait interval default null, p_reason text default null)
returns void
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  v_new kind;
begin
  perform require_known('kind', p_kind);
  lock table kind in share row exclusive mode;
  v_new := with_key_mode((select k from kind k where name = p_kind), p_mode, p_group, p_max_wait);
  update kind set key_mode = v_new.key_mode, key_group = v_new.key_group, max_wait = v_new.max_wait
  where name = p_kind;
  update kind_declaration set overridden = overridden || 'key_mode'::text
  where kind = p_kind and 'key_mode' <> all(overridden);
  perform record_action('set_key_mode', p_kind, p_reason,
    concat('mode ', p_mode, ', group ' || p_group, ', longest wait ' || p_max_wait));
end $$;
revoke all on function escapement.set_key_mode from public;
grant execute on function escapement.set_key_mode to escapement_operator;
