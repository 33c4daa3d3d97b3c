-- The next due records after a due time, in microseconds. No two have the same.
select t.id, escapement.to_micros(t.due_at), (select value from escapement.intent where id = t.intent_id)
from escapement.task t
where t.queue = 'default' and t.kind = 'kafka' and t.channel = 'kafka' and t.state in ('SCHEDULED', 'UNKNOWN')
  and t.bytes >= 0 and t.due_at > escapement.from_micros(?) and t.due_at <= greatest(now(), ?)
order by t.due_at limit ?
