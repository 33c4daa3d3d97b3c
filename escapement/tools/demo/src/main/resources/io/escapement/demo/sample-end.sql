-- Ends what an earlier `up --sample` has left. Finished tasks stay until the ledger forgets them.
-- A user's own kinds are left alone, even if their requests have the sample's sources.
select escapement.delete_schedule(source, name, 'the sample has ended')
from escapement.schedules where source in ('/demo/shop', '/demo/billing') and kind like 'demo.%';

select escapement.cancel(i.namespace, i.event_id, 'the sample has ended')
from escapement.task t join escapement.intent i on i.id = t.intent_id
where i.namespace in ('/demo/shop', '/demo/billing') and t.kind like 'demo.%'
  -- One condition for each partial index, so that finished tasks are not read.
  and (t.state in ('SCHEDULED', 'UNKNOWN') or t.state = 'CLAIMED' or t.state = 'QUARANTINED');

select escapement.resolve(task, 'FAILED', 'the sample has ended')
from escapement.needs_review
where namespace in ('/demo/shop', '/demo/billing') and kind like 'demo.%';
