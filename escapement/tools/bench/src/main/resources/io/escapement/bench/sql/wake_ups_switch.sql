create temporary table waking as
select pg_get_functiondef('escapement.internal_wake_ingest'::regproc) as definition;

create function pg_temp.send_wake_ups(p_send boolean) returns int language plpgsql as $$
begin
  if p_send then
    execute (select definition from waking);
  else
    create or replace function escapement.internal_wake_ingest(p_requests escapement.request[])
    returns void language plpgsql as 'begin end';
  end if;
  return 0;
end $$
