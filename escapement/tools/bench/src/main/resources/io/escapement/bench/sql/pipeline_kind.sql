with defined as materialized (
  select 1000000000::bigint as tasks, 1::bigint << 50 as bytes
  from escapement.define_kind(?), escapement.set_limits(1000000000, 1::bigint << 50, 'benchmark')
)
select count(*)
from defined d, generate_series(0, ? - 1) n,
  escapement.set_tenant('tenant-' || n, d.tasks, d.bytes, 1, 'benchmark')
