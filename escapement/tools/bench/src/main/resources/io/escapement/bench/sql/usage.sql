-- Runs in another database, so that it does not count itself. Statements inside functions are not
-- counted, nor the settings at the start of each call.
select coalesce((
         select sum(s.calls)
         from pg_stat_statements s join pg_roles r on r.oid = s.userid
         where s.dbid = d.datid and r.rolname = ? and s.toplevel
           and s.query not like 'select set_config(%'), 0),
       d.blks_hit + d.blks_read
from pg_stat_database d
where d.datname = ?
