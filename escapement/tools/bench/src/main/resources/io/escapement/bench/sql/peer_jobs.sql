-- The jobs of a loop on minimal tables.
create table public.job (id bigint primary key, due_at timestamptz not null,
  claimed_until timestamptz, done_at timestamptz, payload bytea);
create index on public.job (due_at) where claimed_until is null;
insert into public.job (id, due_at, payload)
select n, now() - interval '1 minute' + n * interval '1 microsecond',
       convert_to(repeat('x', ?), 'UTF8')
from generate_series(1, ?) n
