-- Lets the schedules' clock reach a time after some microseconds; returns when that really is.
update escapement.ledger
set clock_ahead = extract(epoch from ?::timestamptz - d.due) * interval '1 second'
from (select clock_timestamp() + ? * interval '1 microsecond' as due) d
returning d.due
