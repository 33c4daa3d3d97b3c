-- graphile-worker creates a schema of its own.
do $$ begin
  execute format('grant create on database %I to %I', current_database(), current_database() || '_app');
end $$
