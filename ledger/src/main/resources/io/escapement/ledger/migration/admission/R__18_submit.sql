-- Submits one request from SQL. It is decided like a record of a requests topic, and the decision
-- is the answer instead of a receipt. Defaults: due now, no expiry, issued now. To be able to
-- repeat a call whose answer was lost, pass p_issued, and the same data again.
--
-- Until the transaction ends, other admissions wait. So it may be idle for 10 seconds at most.
create or replace function escapement.submit(p_source text, p_id text, p_tenant text, p_kind text,
  p_value bytea, p_subject text default null, p_due timestamptz default null,
  p_expires timestamptz default null, p_max_attempts int default null,
  p_issued timestamptz default null, p_content_type text default null)
returns table (decision text, reason text)
language sql security definer set search_path = escapement, pg_temp as $$
  select limit_idle();
  -- admit() would fail if another transaction is submitting the same request; this one waits.
  select * from admit_mixed('{}', '{}', '{}',
    array[null::int], array[null::bigint],
    array[case when tenant_fault(p_tenant) is not null then 'invalid' end],
    array[tenant_fault(p_tenant)],
    array[p_source], array[p_id], array[p_tenant], array[p_kind], array[p_subject],
    array[(extract(epoch from coalesce(p_issued, now())) * 1000000)::bigint],
    array[(extract(epoch from p_due) * 1000000)::bigint],
    array[(extract(epoch from p_expires) * 1000000)::bigint],
    array[p_max_attempts], array[p_content_type], array[p_value], array[null::bytea],
    null);
$$;
revoke all on function escapement.submit from public;
grant execute on function escapement.submit to escapement_ingest, escapement_operator;
