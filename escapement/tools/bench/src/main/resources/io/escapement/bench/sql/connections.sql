select count(*) from pg_stat_activity
where datname = current_database() and usename = ? and application_name <> 'bench pool'
