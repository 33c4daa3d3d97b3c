-- Fills a ledger with tasks in every state, through the functions of its own release. A request's id
-- says what became of it.
set search_path = escapement;

-- The idempotency keys that the release has handed out.
create table public.handed_out (event_id text, key text);

create function pg_temp.work(p_id text, p_kind text, p_seen text) returns void
language plpgsql as $$
declare
  c record;
begin
  perform submit('/shop', p_id, 'north', p_kind, '{}');
  select * into strict c
  from claim(p_id, null, array(select first_task from intent where event_id = p_id));
  insert into public.handed_out values (p_id, c.idempotency_key);
  perform observe(array[c.task_id], array[c.attempt], array[p_seen], array['a' || chr(9) || 'tab'],
    array[case when p_seen = 'COMPLETED' then 'effect'::bytea end]) where p_seen is not null;
end $$;

select define_channel('hook', 'IDEMPOTENT', '10 s'), define_channel('fax', 'OPAQUE', '10 s'),
  define_channel('bank', 'QUERYABLE', '10 s', '1 s');
select define_kind(name, p_channels => array[name]) from unnest('{hook,fax,bank}'::text[]) name;
select define_kind('demo.invoice.issue'), define_kind('moved', 'former'),
  define_kind('news', p_channels => '{hook,fax}', p_routing => 'PREFERENCE');
select set_limits(5000, 50000000, 'small'), set_tenant('north', 100, 1000000, 3, 'contract');
select set_preference('north', 'anna', name, 'anna@example.org', true)
from unnest('{hook,fax}'::text[]) name;

select pg_temp.work('done', 'demo.invoice.issue', 'COMPLETED');
select fold(); -- later tasks leave their release slips
select pg_temp.work('running', 'demo.invoice.issue', null);
select pg_temp.work('retried', 'demo.invoice.issue', 'FAILED');
select pg_temp.work('poisoned', 'demo.invoice.issue', 'POISONED');
select pg_temp.work('sent', 'hook', 'ACCEPTED');
select pg_temp.work('sending', 'hook', null);
select pg_temp.work('refused', 'hook', 'REFUSED');
select pg_temp.work('rejected', 'hook', 'REJECTED');
select pg_temp.work('unanswered', 'hook', 'TIMEOUT');
select pg_temp.work('to-query', 'bank', 'TIMEOUT');
select pg_temp.work('parked', 'fax', 'TIMEOUT');
select pg_temp.work('set-aside', 'hook', 'TIMEOUT');
select quarantine(first_task, 'suspect') from intent where event_id = 'set-aside';
select submit('/shop', 'cancelled', 'south', 'hook', '{}');
select cancel('/shop', 'cancelled', 'customer called');
select submit('/shop', 'later', 'south', 'moved', '\x00ff', p_due => now() + '30 days',
  p_expires => now() + '31 days', p_max_attempts => 7);
select submit('/shop', 'suppressed', 'north', 'news', '{}', 'anna');
select set_preference('north', 'anna', name, null, false) from unnest('{hook,fax}'::text[]) name;
select claim('news', null, array(select id from task where kind = 'news'));
select pause('kind', 'moved', 'maintenance');

-- What ingest does: a request, an unreadable record and a command. Format 1 has no epochs.
select case when found then ', p_epochs => ''{0}''' else '' end as admit_more,
       case when found then ', now(), 0' else '' end as command_more
from (select to_regclass('route') is not null as found) f \gset
select admit('{escapement.requests}', '{00000000-0000-0000-0000-000000000001}', '{0}', '{null}', '{2}',
  p_position => '{1,1}', p_offset => '{0,1}', p_refused => '{null,invalid}',
  p_reason => '{null,not JSON}', p_namespace => '{/shop,null}', p_event_id => '{due,null}',
  p_tenant => '{south,null}', p_kind => '{demo.invoice.issue,null}', p_subject => '{null,null}',
  p_issued => array[(extract(epoch from now()) * 1000000)::bigint, null], p_due => '{null,null}',
  p_expires => '{null,null}', p_max_attempts => '{null,null}', p_content_type => '{null,null}',
  p_value => array['{}', '[]']::bytea[], p_envelope => array[null, '\xffffffff00000000']::bytea[]
  :admit_more);
select command('escapement.commands', '00000000-0000-0000-0000-000000000002', 0, null, 1, 0, null,
  null, '/ops', 'c-1', 'define_kind', '{"name":"moved","queue":"default","channels":[ "local" ]}', '',
  '\xffffffff00000000' :command_more);

-- What format 3 has added. Its kinds are in the queue "former", apart from the tasks above.
select to_regclass('schedule') is not null as has_features \gset
\if :has_features
select define_kind(name, 'former') from unnest('{ordered,debounced,limited,report}'::text[]) name;
select set_key_mode('ordered', 'ORDERED'), set_key_mode('debounced', 'REPLACE'),
  set_dispatch_limit('kind', 'limited', p_concurrency => 1, p_rate => 100, p_per => '1 min'),
  set_tenant('north', p_reserved_tasks => 50, p_reserved_bytes => 5000),
  define_schedule('/shop', 'minutely', 'report', '{}', 'north', '* * * * *');
select submit('/shop', 'ordered-' || n, 'north', 'ordered', '{}', 'key') from generate_series(1, 2) n;
select submit('/shop', 'debounced-' || n, 'north', 'debounced', '{}', 'key', now() + '30 days')
from generate_series(1, 2) n;
select fold(); -- counts the timers
select submit('/shop', 'replacing', 'north', 'debounced', '{}', 'key', now() + '31 days');
select submit('/shop', 'limited-' || n, 'north', 'limited', '{}') from generate_series(1, 2) n;
select claim('limited', null, array(select first_task from intent where event_id = 'limited-1'));
select grant_application('pg_monitor', 'billing', '{billing.*}');
select declare_kind('/billing', 'billing.close', 'former');
select enqueue('/shop', 'sent', 'hook', 'a conflict', 'north');
select decide_enqueued(null, false, 100);
select enqueue('/shop', 'undecided', 'report', '{}', 'north');
select schedule_task('/billing', 'withdrawn', 'billing.close', '{}', 'north');
select cancel_task('/billing', 'withdrawn', 'billing.close');
select admit('{escapement.requests}', '{00000000-0000-0000-0000-000000000001}', '{1}', '{null}', '{1}',
  '{0}', '{1}', '{0}', '{null}', '{null}', '{/shop}', '{deferred}', '{south}', '{report}', '{null}',
  array[to_micros(now() - interval '2 min')], array[to_micros(now() - interval '1 min')], '{null}',
  '{null}', '{null}', array['{}'::bytea], '{null}', p_defer => true);
select report_process(gen_random_uuid(), 'ingest', 'host', 1, 'released', 'RUNNING', 2, '{}', '{}',
  '{}', '{}', '{}', '{}', '{}');
select sample_backlog(), report_budgets();
\endif

-- What format 4 has added. Its kinds are in the queue "workers".
select to_regclass('reused_id') is not null as has_workers \gset
\if :has_workers
select define_kind('total', 'workers', p_publish_result => true),
  define_kafka_channel('kafka', '{orders.*}', 'workers');
select submit('/shop', 'finalized', 'north', 'total', '[20, 22]');
select worker_finish(token, '42') from worker_fetch('1@host', 'workers');
select submit('/shop', id, 'north', 'total', '[20, 22]') from unnest('{marked,fetched}'::text[]) id;
create temporary table fetched as select * from worker_fetch('1@host', 'workers', 2);
select worker_finish(token, '42') from fetched where event_id = 'marked';
select publish('/shop', 'record-' || n, 'orders.paid', n::text, 'order-9', p_headers => '{"own": "1"}')
from generate_series(1, 2) n;
select declare_kind('/billing', 'billing.remind', 'workers'),
  internal_declare_channel('/billing', 'billing.mail', 'IDEMPOTENT', '10 s');
select schedule_task('/billing', 'reused', 'billing.remind', '1', 'north', p_due => now() + '30 days');
select internal_replace_task('/billing', 'reused', 'billing.remind', '2', 'north', null,
  now() + '31 days', null, null, null, null, 'user=anna', '{}');
select decide_enqueued(null, false, 100);
select enqueue('/shop', 'still-undecided', 'total', '[1]', 'north');
select schedule_task('/billing', 'cancelled-early', 'billing.remind', '{}', 'north');
select cancel_task('/billing', 'cancelled-early', 'billing.remind');
\endif

create table public.recorded as select now() as at;
