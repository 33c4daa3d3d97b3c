select sum(pg_total_relation_size(oid)) from pg_class
where relnamespace = 'escapement'::regnamespace and relkind = 'r'
