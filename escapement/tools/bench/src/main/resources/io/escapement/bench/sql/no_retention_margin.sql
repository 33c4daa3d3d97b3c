do $$
declare
  c_source constant text := pg_get_functiondef('escapement.forget'::regproc);
  c_margin constant text := 'replay_window) + 3600';
begin
  if strpos(c_source, c_margin) = 0 then
    raise exception 'forget() has no margin of an hour any more';
  end if;
  execute replace(c_source, c_margin, 'replay_window)');
end $$
