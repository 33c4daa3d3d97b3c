-- Defines schedules that are due at each full hour of UTC, whichever minute that is in their zone.
select count(escapement.define_schedule(?, ? || n, ?, to_json(repeat('x', ? - 2))::text,
  'tenant-' || n % ?,
  extract(minute from date_trunc('hour', now(), 'UTC') at time zone zone) || ' * * * *', zone))
from (select ?::text[] as zones) z, generate_series(0, ? - 1) n,
  lateral (select zones[1 + n % cardinality(zones)] as zone) own
