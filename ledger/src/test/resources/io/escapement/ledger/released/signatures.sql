-- The public functions and views, and the checksums of the V files. One line per object and aspect:
-- "<aspect> <name>: <item>, <item>". An argument that ends in "?" has a default.
with role as (
  select oid, substr(rolname, 12) as name from pg_roles
  where rolname ~ '^escapement_(app|dispatcher|ingest|operator|reader|relay)$'
),
routine as (
  select p.*, array(select r.name from role r
                    where has_function_privilege(r.oid, p.oid, 'execute') order by 1) as roles
  from pg_proc p
  where pronamespace = 'escapement'::regnamespace and not starts_with(proname, 'internal_')
),
relation as (
  select c.oid, c.relname, array(select r.name from role r
                                 where has_table_privilege(r.oid, c.oid, 'select') order by 1) as roles
  from pg_class c where relnamespace = 'escapement'::regnamespace and relkind = 'v'
),
line (aspect, name, items) as (
  select a.aspect, proname::text, a.items from routine, lateral (values
    ('callers', roles),
    ('arguments', array(
      select concat(proargnames[n], ' ', proargtypes[n - 1]::regtype,
                    case when n > pronargs - pronargdefaults then '?' end)
      from generate_series(1, pronargs) n order by n)),
    ('result', coalesce(
      -- the columns of a composite type
      (select array_agg(attname || ' ' || atttypid::regtype order by attnum)
       from pg_type t join pg_attribute on attrelid = t.typrelid
       where t.oid = prorettype and attnum > 0 and not attisdropped),
      string_to_array(
        regexp_replace(pg_get_function_result(oid), '^TABLE\((.*)\)$', '\1'), ', ')))) a(aspect, items)
  where roles <> '{}'
  union all
  select a.aspect, relname, a.items from relation, lateral (values
    ('readers', roles),
    ('columns', array(select attname || ' ' || atttypid::regtype from pg_attribute
                      where attrelid = relation.oid order by attnum))) a(aspect, items)
  where roles <> '{}'
  union all
  select 'labels', typname,
         array(select enumlabel::text from pg_enum where enumtypid = t.oid order by enumsortorder)
  from pg_type t where typnamespace = 'escapement'::regnamespace and typtype = 'e'
  union all
  select 'checksum', script, array[checksum::text] from escapement.migrations where script like 'V%'
)
select rtrim(format('%s %s: %s', aspect, name,
  replace(array_to_string(items, ', '), 'timestamp with time zone', 'timestamptz')))
from line order by name collate "C", aspect collate "C"
