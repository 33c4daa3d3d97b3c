-- For KeyPlanPostgresTest.
select define_kind('ordered'), define_kind('latest'), set_tenant('acme');
select set_key_mode('ordered', 'ORDERED'), set_key_mode('latest', 'REPLACE', 'ordered');

-- Three tasks of a key run one after the other, and a fourth is replaced.
create function public.run_key(key text) returns void language plpgsql as $$
declare
  source constant text := gen_random_uuid();
  done int := 0;
begin
  perform submit(source, n::text, 'acme', kind, 'x', key)
  from unnest('{ordered,ordered,latest,latest}'::text[]) with ordinality r(kind, n);
  for i in 1 .. 3 loop
    perform complete_tasks(array[c.task_id], array[c.attempt])
    from claim_tasks(gen_random_uuid()::text, array(select id from intent where namespace = source)) c
    where c.answer = 'CLAIMED';
    done := done + found::int;
    perform advance_keys(10);
  end loop;
  assert done = 3;
end $$;

-- Appends to a key what admission would, without the intents.
create function public.add_followers(head text, size int) returns void language sql as $$
  with added as (
    insert into task (id, intent_id, tenant, kind, channel, queue, slot, bytes, state, tries_left,
      key_hash)
    select 1000000000 + n, intent_id, tenant, kind, channel, queue, slot, bytes, 'SCHEDULED', 1, key_hash
    from task, generate_series(1, size) n
    where id = (select first_task from intent where event_id = head)
    returning id, key_hash
  )
  insert into keyed_task (task_id, key_hash, position, due_at)
  select id, key_hash, nextval('key_position'), now() from added;
$$;
