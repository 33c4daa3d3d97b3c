-- Does what an operator would do, after leaving the user time to do it.
select escapement.redrive(task, attempt, 'sample: nobody has retried it for 15 minutes')
from escapement.quarantine
where namespace in ('/demo/shop', '/demo/billing') and kind like 'demo.%'
  and finished_at < now() - interval '15 minutes';

select escapement.resolve(task, 'DONE', 'sample: nobody has resolved it for 15 minutes')
from escapement.needs_review
where namespace in ('/demo/shop', '/demo/billing') and kind like 'demo.%'
  and finished_at < now() - interval '15 minutes';
