-- Removes what tables.sql has moved aside. Grants and views of users pass to the new objects of the
-- same names. Anything else of users that would be lost stops the conversion.
set local search_path = pg_catalog;
set local role none; -- an administrator may replace the views of other owners

do $$
declare
  c_old constant oid := 'escapement_format1'::regnamespace;
  c_new constant oid := 'escapement'::regnamespace;
  c_our_parts constant name[] := '{
    task_pkey, task_waiting, task_claimed, task_lane, task_expiring_waiting, task_parked,
    task_quarantined, task_attempt_check, task_bytes_check, task_max_attempts_check,
    task_tries_left_check, claimed_iff_lease, ended_has_no_due, first_sent_iff_at_large,
    waiting_has_due_and_tries, kind_pkey, kind_check, kind_check1, kind_backoff_base_check,
    kind_backoff_jitter_check, kind_exhaustion_check, kind_lease_check, kind_max_attempts_check,
    kind_name_check, kind_queue_check, kind_routing_check, channels_fit_routing, budget_pkey,
    budget_drain_rate_check, budget_max_bytes_check, budget_max_tasks_check, budget_tenant_check,
    budget_used_bytes_check, budget_used_tasks_check, budget_weight_check, release_slip_pkey,
    ingest_position_pkey, ingest_position_held_for_check, ingest_position_partition_check,
    ingest_position_position_check, held_whole}';
  v_statement text;
  v_lost text;
begin
  for v_statement in
    select format('grant %s %s to %s %s', a.privilege_type, o.target,
             case a.grantee when 0 then 'public' else a.grantee::regrole::text end,
             case when a.is_grantable then 'with grant option' end)
    from (
      select format('on escapement.%I', relname), relacl from pg_class where relnamespace = c_old
      union all
      select format('(%I) on escapement.%I', attname, relname), attacl
      from pg_attribute join pg_class c on c.oid = attrelid
      where relnamespace = c_old and not attisdropped
      union all
      select 'on function ' || n.oid::regprocedure, p.proacl
      from pg_proc p join pg_proc n using (proname)
      where p.pronamespace = c_old and n.pronamespace = c_new
    ) o(target, acl) cross join aclexplode(o.acl) a
    union
    -- These views now call the function, with the rights of their reader.
    select 'grant execute on function escapement.idempotency_key to '
           || case a.grantee when 0 then 'public' else a.grantee::regrole::text end
    from pg_class cross join aclexplode(relacl) a
    where relnamespace in (c_old, c_new) and relname in ('quarantine', 'needs_review')
    union
    select format('create or replace view %s %s as %s', v.oid::regclass,
             'with (' || array_to_string(v.reloptions, ', ') || ')',
             replace(pg_get_viewdef(v.oid), 'escapement_format1.', 'escapement.'))
    from pg_class v join pg_rewrite r on r.ev_class = v.oid
      join pg_depend d on d.classid = 'pg_rewrite'::regclass and d.objid = r.oid
    where v.relkind = 'v' and v.relnamespace <> c_old and pg_has_role(v.relowner, 'usage')
      and (pg_identify_object(d.refclassid, d.refobjid, 0)).schema = 'escapement_format1'
  loop
    execute v_statement;
  end loop;

  select string_agg(name, ', ' order by name) into v_lost
  from (
    select regexp_replace(pg_describe_object(d.classid, d.objid, d.objsubid), '^rule _RETURN on ', '')
    from pg_depend d
      left join pg_constraint k on d.classid = k.tableoid and d.objid = k.oid
      left join pg_class i on d.classid = i.tableoid and d.objid = i.oid
      left join pg_rewrite r on d.classid = r.tableoid and d.objid = r.oid
      left join pg_class v on v.oid = r.ev_class and r.rulename = '_RETURN'
      left join pg_proc p on d.classid = p.tableoid and d.objid = p.oid
    where (d.refclassid, d.refobjid) in (
        select tableoid, oid from pg_class where relnamespace = c_old union all
        select tableoid, oid from pg_proc where pronamespace = c_old union all
        select tableoid, oid from pg_type where typnamespace = c_old)
      and d.deptype <> 'i' and d.classid <> 'pg_attrdef'::regclass
      and (coalesce(k.conname, i.relname) = any(c_our_parts) or k.contype = 'n'
           or c_old in (v.relnamespace, p.pronamespace)) is not true
    union
    select pg_describe_object(c.tableoid, c.oid, a.attnum)
    from pg_class c join pg_attribute a on a.attrelid = c.oid
    where c.relnamespace = c_old and c.relkind = 'r' and not a.attisdropped
      and a.attname not in (
        select attname from pg_attribute where attrelid = to_regclass('escapement.' || c.relname))
  ) lost(name);
  if v_lost is not null then
    raise exception 'these objects of yours depend on what is replaced: %; drop them, migrate, and '
      'create them again', replace(v_lost, 'escapement_format1.', 'escapement.');
  end if;

  -- Never with "cascade".
  execute (select 'drop function ' || string_agg(oid::regprocedure::text, ', ')
           from pg_proc where pronamespace = c_old);
end $$;

drop view escapement_format1.quarantine, escapement_format1.ledger_counts;
drop table escapement_format1.task, escapement_format1.kind, escapement_format1.budget,
  escapement_format1.release_slip, escapement_format1.ingest_position;
drop schema escapement_format1;
