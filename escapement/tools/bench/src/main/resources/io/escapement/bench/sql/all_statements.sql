-- Like usage.sql, but of all roles, and with the settings at the start of each call.
select coalesce(sum(s.calls), 0)
from pg_stat_statements s join pg_database d on d.oid = s.dbid
where d.datname = ? and s.toplevel and s.query !~* '^\s*(begin|commit)'
