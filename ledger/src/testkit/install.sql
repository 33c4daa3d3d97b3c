-- install() of the Python and Node libraries. LibrarySqlTest fills it in, and writes it to their folders.
do $test_ledger$
declare
  c_version constant text := 'for tests of the libraries: @VERSION@';
  c_installed constant text := obj_description(to_regnamespace('escapement_test'), 'pg_namespace');
begin
  set local client_min_messages = error;
  if to_regnamespace('escapement') is not null and c_installed is null then
    raise exception 'the database % has a ledger that is not for tests, and install would empty it; use another database',
      current_database() using errcode = '55000';
  elsif c_installed is distinct from c_version then
    drop publication if exists escapement_outbox;
    drop schema if exists escapement_test, escapement cascade;
    set local check_function_bodies = off;
    begin
      execute $roles$
@ROLES@
      $roles$;
      if not pg_has_role(session_user, 'escapement_dispatcher', 'member') then
        execute format('grant escapement_dispatcher to %I', session_user);
      end if;
    exception when insufficient_privilege then
      raise exception '% can''t get Escapement''s roles; call install once on this server as a superuser, who then runs: grant escapement_dispatcher to %',
        session_user, quote_ident(session_user) using errcode = '42501';
    end;
    execute $all$
@LEDGER@
    $all$;
    execute format('comment on schema escapement_test is %L', c_version);
    perform escapement.set_kafka(false, '');
    insert into escapement.source_grant values (session_user, '/');
  end if;
  delete from escapement.pause;
  delete from escapement.schedule;
  perform escapement_test.empty_ledger();
end $test_ledger$;
