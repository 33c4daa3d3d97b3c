create temporary table waking as
select pg_get_functiondef('escapement.wake_ups_ahead'::regproc) as definition;

create function pg_temp.send_wake_ups(p_send boolean) returns int language plpgsql as $$
begin
  if p_send then
    execute (select definition from waking);
  else
    create or replace function escapement.wake_ups_ahead() returns bigint language sql return 50000;
  end if;
  return 0;
end $$
