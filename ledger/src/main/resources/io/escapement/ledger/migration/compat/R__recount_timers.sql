-- Counts the timers that existed before the triggers of R__timer_counts.sql. It takes no strong
-- lock, and can be repeated: one snapshot sees tasks and counts alike.
insert into escapement.timer_slip
select queue, kind, channel, state, minute, sum(tasks)
from (
  select queue, kind, channel, state, escapement.minute_of(due_at) as minute, 1 as tasks
  from escapement.task where state in ('SCHEDULED', 'UNKNOWN') and due_at > now()
  union all
  select queue, kind, channel, state, 'infinity', 1
  from escapement.task where escapement.is_withheld(key_hash, state, due_at)
  union all
  select queue, kind, channel, state, minute, -tasks from escapement.timer_count
  union all
  select queue, kind, channel, state, minute, -tasks from escapement.timer_slip) n
where minute > now()
group by 1, 2, 3, 4, 5 having sum(tasks) <> 0;
