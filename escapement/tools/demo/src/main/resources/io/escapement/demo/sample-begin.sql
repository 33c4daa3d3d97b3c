-- What `up --sample` needs beside the demo's kinds. It can be run again.

-- Each value begins a block of numbers for ids, so that no run repeats an id of an earlier one.
create schema if not exists demo;
create sequence if not exists demo.sample_block start 1;

select escapement.define_channel('demo-sms', 'OPAQUE', '5 s', p_reason => 'sample');

select escapement.define_kind(k.name, demo.queue, array[k.channel], p_max_attempts => 3,
  p_backoff_base => k.backoff::interval, p_backoff_cap => '1 minute', p_reason => 'sample')
from (values ('demo.payment.capture', 'local', '4 s'), ('demo.account.sync', 'local', '15 s'),
             ('demo.report.render', 'local', '4 s'), ('demo.sms.send', 'demo-sms', '4 s'))
    k(name, channel, backoff),
  escapement.kind demo
where demo.name = 'demo.invoice.issue';

select escapement.set_key_mode('demo.account.sync', 'ORDERED', p_reason => 'sample');
select escapement.set_dispatch_limit('kind', 'demo.report.render', p_concurrency => 2,
  p_reason => 'sample');
select escapement.set_dispatch_limit('channel', 'demo-sms', p_rate => 30, p_per => '1 minute',
  p_burst => 5, p_reason => 'sample');

select escapement.define_schedule('/demo/shop', 'sales-dashboard', 'demo.report.render',
  '{"report": "sales-dashboard", "pages": 2}', 'acme', p_every => '1 minute', p_missed => 'NONE',
  p_reason => 'sample');
select escapement.define_schedule('/demo/billing', 'nightly-statements', 'demo.report.render',
  '{"report": "statements", "pages": 5}', 'globex', p_cron => '30 2 * * *',
  p_zone => 'Europe/Berlin', p_missed => 'NONE', p_reason => 'sample');
select escapement.run_schedule('/demo/shop', 'sales-dashboard', 'sample');
