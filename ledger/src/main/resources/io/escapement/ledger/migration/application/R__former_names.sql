-- The names of a renamed kind for each of an application's ids, in the order of p_ids. p_kinds has the
-- present name first. "known" has those under which a request KIND/ID exists, in that order. "for_new" is
-- the name for a new request. It is a former one while a dispatcher runs that has only that one, because
-- its instance would not find the id under the present name, and could schedule it again.
create or replace function escapement.internal_names_of_ids(p_source text, p_kinds text[], p_ids text[])
returns table (known text[], for_new text)
language plpgsql stable security definer set search_path = escapement, pg_temp
  -- no plans with scans of whole tables; see docs/decisions/0010
  set enable_seqscan = off set jit = off set plan_cache_mode = force_generic_plan
as $$
declare
  c_kinds constant text[] := kinds_with_right('read', p_kinds);
  v_id text;
begin
  perform require_source(p_source);
  for_new := coalesce((
    select n.kind from unnest(c_kinds) with ordinality n(kind, ord)
    where (select not k.retired from kind k where k.name = n.kind) and exists (
      -- "schedules" has each kind that a dispatcher declares, also those of channels.
      select from process p join processes v using (id),
        lateral (select source from kind_declaration where kind = n.kind offset 0) d
      where v.state <> 'SILENT' and p.schedules ? (d.source || '|' || n.kind)
        and not p.schedules ? (d.source || '|' || p_kinds[1]))
    order by n.ord desc limit 1), p_kinds[1]);
  foreach v_id in array p_ids loop
    known := array(
      select n.kind from unnest(c_kinds) with ordinality n(kind, ord)
      where (select r.kind from stored_request(p_source, newest_id(p_source, n.kind || '/' || v_id), null) r) = n.kind
      order by n.ord);
    return next;
  end loop;
end $$;
grant execute on function escapement.internal_names_of_ids to escapement_app, escapement_operator;
