-- Decides a batch in which something is invalid, known already, too large or routed to a recipient,
-- or for which a budget may have no room. The caller has moved the positions. Answers like admit().
--
-- Held partitions: if a record finds no room and its partition has a p_hold, it is not refused but
-- 'held', with everything behind it in the partition. Held records get no receipt, and the position
-- stays before them. p_hold 'global' holds while the global budget is full, 'tenant' also while the
-- tenant's is. A record that is larger than a whole budget is refused, except with 'always'. A new
-- tenant beyond the limit of tenants is held with 'tenant' and 'always', and otherwise invalid.
drop function if exists escapement.admit_mixed(text[], uuid[], int[], int[], bigint[], text[], text[],
  text[], text[], text[], text[], text[], bigint[], bigint[], bigint[], int[], text[], bytea[],
  bytea[], text[]);
create or replace function escapement.admit_mixed(
  p_topics text[], p_topic_ids uuid[], p_partitions int[],
  p_position int[], p_offset bigint[], p_refused text[], p_reason text[],
  p_namespace text[], p_event_id text[], p_tenant text[], p_kind text[], p_subject text[],
  p_issued bigint[], p_due bigint[], p_expires bigint[], p_max_attempts int[],
  p_content_type text[], p_value bytea[], p_envelope bytea[], p_hold text[],
  p_traceparent text[] default null)
returns table (decision text, reason text)
language plpgsql security definer set search_path = escapement, pg_temp
  -- no plans with scans of whole tables; see R__04_settle.sql
  set enable_seqscan = off set enable_hashjoin = off set enable_mergejoin = off set jit = off
  set enable_bitmapscan = on set enable_sort = on
  -- For a few tasks, making new plans costs more than running them. "offset 0" keeps a look-up from
  -- becoming a join, which may read a whole table that was empty when the plan was made.
  set plan_cache_mode = force_generic_plan
as $$
#variable_conflict use_column
declare
  c_epoch constant timestamptz := timestamptz 'epoch';
  c_micro constant interval := interval '1 microsecond';
  c_records constant int := cardinality(p_offset);
  v_ledger ledger%rowtype;
  v_global budget%rowtype;
  v_decision text[];
  v_reason text[];
  -- Arrays over the records of the batch, unless said otherwise. A candidate is a record that is
  -- valid by itself; whether it is accepted depends on its identity and the budgets.
  v_namespace text[]; -- of the identity
  v_channels text[];  -- the task's channels, joined by commas
  v_tasks int[];      -- the number of tasks
  v_slot int[];
  v_queue text[];     -- from the kind: queue, tries
  v_tries int[];
  v_held text[];      -- the decision, unless the identity is known already: 'too_old', 'oversize', or
                      -- 'invalid' if the kind is retired
  v_intent bigint[];  -- the intent with the record's identity
  v_fresh boolean[];  -- this call has inserted that intent
  v_conflict text[];  -- how the record differs from an earlier request with its identity
  v_leader int[];     -- the first record with the same fresh identity
  v_tenants text[];   -- the tenants of the candidates, sorted
  v_tenant int[];     -- the index of the record's tenant in v_tenants
  v_room_tasks bigint[];
  v_room_bytes bigint[];
  v_global_tasks bigint;
  v_global_bytes bigint;
  v_most_tasks bigint[]; -- the tenants' limits
  v_most_bytes bigint[];
  v_rate double precision;           -- the drain rate of the global budget
  v_rates double precision[];        -- and of each tenant's
  v_short bigint := 0;               -- the tasks refused because the global budget is full
  v_shorts bigint[];                 -- and in each tenant's
  -- The milliseconds after which a refused request should be sent again.
  v_wait bigint[] := array_fill(null::bigint, array[c_records]);
  -- By partition: the offset of the first held record, and the budget that it waits for.
  v_held_at bigint[] := array_fill(null::bigint, array[cardinality(p_topics)]);
  v_held_for text[];
  v_held_any boolean := false;
  v_full text;
  v_new_tasks int;
  v_fits boolean;
  v_folded boolean := false;
  v_strangers text[]; -- the tenants without a budget row
  v_free_tenants bigint; -- how many of them can get one
  v_holder int[];     -- by leader: the accepted record among those with the same identity
  v_waiter int[];     -- by leader: a held record that keeps the identity for itself
  v_bytes bigint;
  v_now constant bigint := extract(epoch from now()) * 1000000;
  v_oldest bigint; -- the beginning of the replay window
  v_inserted bigint[] := '{}'; -- the intents that this call has inserted
  v_missing int;
  v_round int := 0;
  i int;
  j int;
begin
  -- Arguments that only a faulty caller can send.
  if exists (select from unnest(p_refused) r where r not in ('invalid', 'oversize'))
     or exists (select from unnest(p_max_attempts) m where m not between 1 and 1000) then
    raise exception 'escapement: admit() got an impossible decision or number of attempts'
      using errcode = 'ES002';
  end if;

  select * into v_ledger from ledger;
  v_oldest := v_now - extract(epoch from v_ledger.replay_window) * 1000000;

  -- Everything that can be decided from the record alone. Null: a candidate.
  select array_agg(coalesce(r.refused, case when r.wrong is not null then 'invalid' end)
           order by r.ord),
         array_agg(coalesce(r.reason, r.wrong) order by r.ord),
         array_agg(case
           when r.issued < v_oldest then 'too_old'
           when octet_length(r.value) > v_ledger.max_payload_bytes then 'oversize'
           when r.retired then 'invalid'
         end order by r.ord),
         array_agg(r.identity order by r.ord),
         array_agg(r.channels order by r.ord),
         array_agg(cardinality(string_to_array(r.channels, ',')) order by r.ord),
         array_agg((hashtextextended(r.identity || chr(1) || r.event_id, 0) & 255)::int
           order by r.ord),
         array_agg(r.queue order by r.ord), array_agg(r.tries order by r.ord)
    into v_decision, v_reason, v_held, v_namespace, v_channels, v_tasks, v_slot, v_queue, v_tries
  from (
    select u.ord, u.refused, u.reason, u.value, u.issued, u.event_id, w.identity, w.channels,
           k.queue, k.retired, coalesce(u.max_attempts, k.max_attempts) as tries,
           case
             when u.refused is not null then null
             when k.name is null then concat('type: no kind ''', cut(u.kind, 128), ''' is defined;'
               ' define_kind() creates it')
             when k.routing = 'PREFERENCE' and u.subject is null
               then 'subject: required, because the recipient''s preferences decide'
             when octet_length(w.identity) > 1024
               then 'subject: too long together with the tenant'
             when v_ledger.default_tenant_tasks = 0 and not exists (
                 select from budget b where b.tenant = u.tenant and b.configured offset 0)
               then 'tenant: unknown, and unknown tenants are not admitted'
             else request_fault(u.namespace, u.event_id, u.tenant, u.subject, u.value, u.issued,
               u.due, u.expires, v_now)
           end as wrong
    from unnest(p_refused, p_reason, p_namespace, p_event_id, p_kind, p_tenant, p_subject, p_value,
        p_issued, p_due, p_expires, p_max_attempts)
      with ordinality u(refused, reason, namespace, event_id, kind, tenant, subject, value, issued,
        due, expires, max_attempts, ord)
      left join kind k on k.name = u.kind
      cross join lateral (
        select case when k.routing = 'PREFERENCE' then coalesce(recipient(u.tenant, u.subject),
                      u.namespace) else u.namespace end as identity,
               array_to_string(
                 case when k.routing = 'PREFERENCE' then
                        enabled_channels(k.channels, u.tenant, u.subject)
                      else k.channels end, ',') as channels
      ) w
  ) r;

  -- Identities. The unique index decides between concurrent admissions of the same identity.
  -- Intents of records that are refused below are deleted again.
  loop
    v_round := v_round + 1;
    v_intent := array(
      select case
               when u.decision is not null or u.held is not null then null
               when u.tasks <= 1 then nextval('task_id')
               else task_ids(u.tasks)
             end
      from unnest(v_decision, v_held, v_tasks) with ordinality u(decision, held, tasks, ord)
      order by u.ord);
    with added as (
      insert into intent (id, namespace, event_id, tenant, kind, subject, slot, first_task,
        task_count, content_type, value, issued_at, last_issued_at, traceparent)
      select u.id, u.namespace, u.event_id, u.tenant, u.kind, u.subject, u.slot, u.id, u.tasks,
             u.content_type, u.value, c_epoch + u.issued * c_micro, c_epoch + u.issued * c_micro,
             u.traceparent
      from unnest(v_intent, v_namespace, p_event_id, p_tenant, p_kind, p_subject, v_slot, v_tasks,
          p_content_type, p_value, p_issued, p_traceparent) with ordinality
        u(id, namespace, event_id, tenant, kind, subject, slot, tasks, content_type, value, issued,
          traceparent, ord)
      where u.id is not null
      order by u.namespace, u.event_id, u.ord
      on conflict (namespace, event_id) do nothing
      returning id
    )
    select v_inserted || array_agg(id) into v_inserted from added;

    select array_agg(i.id order by u.ord),
           array_agg(i.id = any(v_inserted) order by u.ord),
           array_agg(case when i.id is not null and not coalesce(i.id = any(v_inserted), false) then
             conflict_reason(i.tenant = u.tenant, i.kind = u.kind,
               i.subject is not distinct from u.subject,
               case when i.tenant = u.tenant then
                 same_data(i.content_type, i.value, u.content_type, u.value) end)
             end order by u.ord),
           count(*) filter (where u.decision is null and u.held is null and i.id is null)
      into v_intent, v_fresh, v_conflict, v_missing
    from unnest(v_namespace, p_event_id, p_tenant, p_kind, p_subject, p_content_type, p_value,
        v_decision, v_held) with ordinality
        u(namespace, event_id, tenant, kind, subject, content_type, value, decision, held, ord)
      left join lateral (
        select * from intent i
        where i.namespace = u.namespace and i.event_id = u.event_id and u.decision is null
        offset 0) i on true;
    exit when v_missing = 0;
    -- An identity existed at the insert but not at this query: forget() has just deleted it.
    if v_round >= 5 then
      raise exception 'escapement: identities were deleted during their admission'
        using errcode = '40001';
    end if;
  end loop;

  v_decision := array(
    select coalesce(u.decision,
             case when u.intent is null then u.held
                  when not u.fresh and u.conflict is null then 'replay'
                  when not u.fresh then 'conflict'
             end)
    from unnest(v_decision, v_held, v_intent, v_fresh, v_conflict) with ordinality
      u(decision, held, intent, fresh, conflict, ord)
    order by u.ord);

  -- The intents of replays are updated below. They are locked here, because identities are locked
  -- before budgets. If forget() has deleted one since the query above, the request is new.
  if array_position(v_decision, 'replay') is not null then
    perform from intent i
    where i.id = any(array(
      select u.intent from unnest(v_intent, v_decision) u(intent, decision)
      where u.decision = 'replay'))
      and i.last_issued_at < c_epoch + c_micro * (select max(t) from unnest(p_issued) t)
    order by i.namespace || '', i.event_id for update; -- sorted, not read from the whole index
    if exists (select from unnest(v_intent, v_decision) u(intent, decision)
               where u.decision = 'replay'
                 and not exists (select from intent where id = u.intent offset 0))
    then
      raise exception 'escapement: identities were deleted during their admission'
        using errcode = '40001';
    end if;
  end if;

  -- Budgets. Only the records with fresh identities are still undecided.
  select array_agg(case when u.decision is null then u.leader end order by u.ord)
    into v_leader
  from (
    select u.ord, u.decision,
           (min(u.ord) filter (where u.decision is null and u.held is null)
             over (partition by u.intent))::int as leader
    from unnest(v_decision, v_intent, v_held) with ordinality u(decision, intent, held, ord)
  ) u;

  if array_position(v_decision, null) is not null then
    v_tenants := array(select distinct t from unnest(p_tenant, v_decision) u(t, d)
                       where d is null order by t);
    select array_agg(array_position(v_tenants, t) order by ord) into v_tenant
    from unnest(p_tenant) with ordinality u(t, ord);

    perform lock_budgets();
    perform from budget where tenant = any(v_tenants) order by tenant for update;
    v_strangers := array(select t from unnest(v_tenants) t
                         where not exists (select from budget b where b.tenant = t offset 0));
    if cardinality(v_strangers) > 0 then
      v_free_tenants := v_ledger.max_tenants - (select count(*) - 1 from budget);
    end if;
    if v_free_tenants < cardinality(v_strangers) then
      -- Forget the tenants that nobody has configured and that have no tasks.
      perform fold_locked();
      v_folded := true;
      delete from budget
      where not configured and used_tasks = 0 and tenant <> '' and tenant <> all(v_tenants);
      v_free_tenants := v_ledger.max_tenants - (select count(*) - 1 from budget);
    end if;

    loop
      select * into strict v_global from budget where tenant = '';
      v_global_tasks := v_global.max_tasks - v_global.used_tasks;
      v_global_bytes := v_global.max_bytes - v_global.used_bytes;
      select array_agg(coalesce(b.max_tasks, v_ledger.default_tenant_tasks)
                         - coalesce(b.used_tasks, 0) order by u.ord),
             array_agg(coalesce(b.max_bytes, v_ledger.default_tenant_bytes)
                         - coalesce(b.used_bytes, 0) order by u.ord),
             array_agg(coalesce(b.max_tasks, v_ledger.default_tenant_tasks) order by u.ord),
             array_agg(coalesce(b.max_bytes, v_ledger.default_tenant_bytes) order by u.ord),
             array_agg(coalesce(decayed(b.drain_rate, b.drained_at), 0) order by u.ord)
        into v_room_tasks, v_room_bytes, v_most_tasks, v_most_bytes, v_rates
      from unnest(v_tenants) with ordinality u(tenant, ord)
        left join lateral (select * from budget b where b.tenant = u.tenant offset 0) b on true;

      -- If the whole batch fits, there is no need to fold.
      select coalesce(bool_and(n.tasks <= v_room_tasks[n.tenant]
                               and n.bytes <= v_room_bytes[n.tenant]), true)
             and coalesce(sum(n.tasks) <= v_global_tasks, true)
             and coalesce(sum(n.bytes) <= v_global_bytes, true)
        into v_fits
      from (
        select u.tenant, sum(u.tasks) as tasks,
               sum(u.tasks * octet_length(u.value)::bigint) as bytes
        from unnest(v_decision, v_leader, v_tenant, p_value, v_tasks) with ordinality
          u(decision, leader, tenant, value, tasks, ord)
        where u.decision is null and u.leader = u.ord
        group by u.tenant
      ) n;
      exit when v_fits or v_folded;
      -- Release slips may make room: nothing is refused as full before they are folded.
      perform fold_locked();
      v_folded := true;
    end loop;
    v_rate := decayed(v_global.drain_rate, v_global.drained_at);
    v_shorts := array_fill(0::bigint, array[cardinality(v_tenants)]);

    -- Decides the remaining records in offset order: accepted, held, refused, or a replay or
    -- conflict of an earlier record of the batch.
    for i in 1 .. c_records loop
      continue when v_decision[i] is not null;
      if v_held_at[p_position[i]] is not null then
        v_decision[i] := 'held';
        continue;
      end if;
      j := v_waiter[v_leader[i]];
      if j is not null then
        v_decision[i] := 'held';
        continue;
      end if;
      j := v_holder[v_leader[i]];
      if j is not null then
        v_conflict[i] := conflict_reason(p_tenant[i] = p_tenant[j], p_kind[i] = p_kind[j],
          p_subject[i] is not distinct from p_subject[j],
          case when p_tenant[i] = p_tenant[j] then
            same_data(p_content_type[i], p_value[i], p_content_type[j], p_value[j]) end);
        v_decision[i] := case when v_conflict[i] is null then 'replay' else 'conflict' end;
        continue;
      elsif v_held[i] is not null then
        v_decision[i] := v_held[i];
        continue;
      end if;
      v_new_tasks := v_tasks[i];
      v_bytes := v_new_tasks * octet_length(p_value[i])::bigint;
      if v_free_tenants <= 0 and p_tenant[i] = any(v_strangers)
         and coalesce(p_hold[p_position[i]], 'global') = 'global' then
        v_decision[i] := 'invalid';
        v_reason[i] := 'tenant: unknown, and the ledger has reached its limit of tenants';
        continue;
      end if;
      v_full := case
        when v_free_tenants <= 0 and p_tenant[i] = any(v_strangers) then 'global_full'
        when v_new_tasks = 0 then null -- a notification without a channel needs no room
        when v_global_tasks < v_new_tasks or v_global_bytes < v_bytes then 'global_full'
        when v_room_tasks[v_tenant[i]] < v_new_tasks or v_room_bytes[v_tenant[i]] < v_bytes
          then 'tenant_full'
      end;
      if v_full is null then
        v_decision[i] := 'accepted';
        v_holder[v_leader[i]] := i;
        if p_tenant[i] = any(v_strangers) then
          v_strangers := array_remove(v_strangers, p_tenant[i]);
          v_free_tenants := v_free_tenants - 1;
        end if;
        v_global_tasks := v_global_tasks - v_new_tasks;
        v_global_bytes := v_global_bytes - v_bytes;
        v_room_tasks[v_tenant[i]] := v_room_tasks[v_tenant[i]] - v_new_tasks;
        v_room_bytes[v_tenant[i]] := v_room_bytes[v_tenant[i]] - v_bytes;
      elsif p_hold[p_position[i]] is not null
            and (v_full = 'global_full' or p_hold[p_position[i]] <> 'global')
            and (p_hold[p_position[i]] = 'always'
              or v_new_tasks <= v_global.max_tasks and v_bytes <= v_global.max_bytes
                and v_new_tasks <= v_most_tasks[v_tenant[i]]
                and v_bytes <= v_most_bytes[v_tenant[i]]) then
        v_decision[i] := 'held';
        v_reason[i] := v_full;
        v_held_at[p_position[i]] := p_offset[i];
        v_held_for[p_position[i]] := v_full;
        v_held_any := true;
        if p_hold[p_position[i]] = 'always' then
          v_waiter[v_leader[i]] := i;
        end if;
      else
        v_decision[i] := v_full;
        if v_full = 'global_full' then
          v_short := v_short + v_new_tasks;
          v_wait[i] := retry_after(v_short - v_global_tasks, v_rate);
        else
          v_shorts[v_tenant[i]] := v_shorts[v_tenant[i]] + v_new_tasks;
          v_wait[i] := retry_after(v_shorts[v_tenant[i]] - v_room_tasks[v_tenant[i]],
            v_rates[v_tenant[i]]);
        end if;
      end if;
    end loop;

    if v_held_any then
      -- Whatever is behind a held record in its partition is held too.
      v_decision := array(
        select case when h.at <= u."offset" then 'held' else u.decision end
        from unnest(v_decision, p_position, p_offset) with ordinality
            u(decision, position, "offset", ord)
          left join unnest(v_held_at) with ordinality h(at, ord) on h.ord = u.position
        order by u.ord);
    end if;

    -- Delete the intents of fresh identities of which no record was accepted.
    delete from intent
    where id = any(array(
      select u.intent
      from unnest(v_intent, v_fresh, v_decision) u(intent, fresh, decision)
      where u.fresh
      group by u.intent
      having not bool_or(u.decision = 'accepted')));

    -- The intent was inserted from the first record with the identity. If a later one was
    -- accepted instead, the intent gets its content.
    foreach j in array array_positions(v_decision, 'accepted') loop
      continue when v_leader[j] = j;
      update intent
      set tenant = p_tenant[j], kind = p_kind[j], subject = p_subject[j],
          content_type = p_content_type[j], value = p_value[j], traceparent = p_traceparent[j],
          issued_at = c_epoch + p_issued[j] * c_micro,
          last_issued_at = c_epoch + p_issued[j] * c_micro, task_count = v_tasks[j],
          first_task = case when v_tasks[j] <= 1 then id else task_ids(v_tasks[j]) end
      where id = v_intent[j];
    end loop;

    insert into task (id, intent_id, tenant, kind, channel, queue, slot, bytes, state, due_at,
      tries_left, max_attempts, expires_at)
    select n.first_task + c.ord - 1, n.id, u.tenant, u.kind, c.name, u.queue, u.slot,
           octet_length(u.value), 'SCHEDULED', c_epoch + greatest(u.due, v_now) * c_micro,
           u.tries, u.max_attempts, c_epoch + u.expires * c_micro
    from unnest(v_intent, v_decision, v_channels, p_tenant, p_kind, v_queue, v_slot, p_due,
        p_expires, v_tries, p_max_attempts, p_value)
        u(intent, decision, channels, tenant, kind, queue, slot, due, expires, tries,
          max_attempts, value)
      cross join lateral (select id, first_task from intent where id = u.intent offset 0) n
      cross join lateral unnest(string_to_array(u.channels, ',')) with ordinality c(name, ord)
    where u.decision = 'accepted';
  end if;

  foreach j in array coalesce(array_positions(v_decision, 'replay'), '{}') loop
    update intent set last_issued_at = c_epoch + p_issued[j] * c_micro
    where id = v_intent[j] and last_issued_at < c_epoch + p_issued[j] * c_micro;
  end loop;

  v_reason := array(
    select case
             when u.decision = 'too_old' then 'time: before the replay window; an event without a'
               || ' time has that of its Kafka record'
             when u.decision = 'invalid' then coalesce(u.reason, 'type: this kind is retired')
             when u.decision = 'conflict' then u.conflict
             else u.reason
           end
    from unnest(v_decision, v_reason, v_conflict) with ordinality u(decision, reason, conflict, ord)
    order by u.ord);

  insert into intent_source (source, event_id, intent_id)
  select u.source, u.event_id, u.intent
  from unnest(p_namespace, v_namespace, p_event_id, v_intent, v_decision)
    u(source, namespace, event_id, intent, decision)
  where u.source <> u.namespace and u.decision in ('accepted', 'replay')
  order by 1, 2, 3 on conflict do nothing;
  -- The caller of submit() gets the decision as its answer.
  if cardinality(p_topics) > 0 and not v_decision <@ '{accepted,replay,held}' then
    perform record_refusals(p_topic_ids[1] is null, v_decision, v_reason, p_namespace, p_event_id,
      p_kind);
  end if;

  -- Receipts, dispatch hints and dead letters.
  insert into outbox (events)
  select string_agg(concat_ws(chr(10),
           case when u.position is not null then
             receipt_line(u.decision, p_topics[u.position], p_partitions[u.position], u."offset",
               u.tenant, u.kind, u.namespace, u.event_id, u.reason, t.states, u.wait) end,
           case when u.decision = 'accepted' then t.hints end,
           case when u.decision = 'invalid' and u.position is not null then
             dead_letter_line(p_topics[u.position], p_partitions[u.position], u."offset",
               u.reason, u.envelope, u.value, v_ledger.max_payload_bytes) end),
         chr(10) order by u.ord)
  from unnest(p_position, p_offset, v_decision, v_reason, p_tenant, p_kind, v_namespace, p_event_id,
      v_intent, p_value, p_envelope, v_wait)
    with ordinality u(position, "offset", decision, reason, tenant, kind, namespace, event_id,
      intent, value, envelope, wait, ord)
    cross join lateral (
      select string_agg(concat(t.id, ':', t.state, ':',
               (extract(epoch from t.due_at) * 1000000)::bigint), ',' order by t.id) as states,
             string_agg(hint_line(t.queue, t.id, t.tenant, t.slot,
               (extract(epoch from t.due_at) * 1000000)::bigint), chr(10) order by t.id) as hints
      from intent i cross join lateral (
        select t.id, t.state, t.queue, t.tenant, t.slot,
               coalesce(t.due_at, (select d.due_at from deferred d where d.task_id = t.id)) as due_at
        from task t where t.id >= i.first_task and t.id < i.first_task + i.task_count offset 0) t
      where i.id = u.intent and u.decision in ('accepted', 'replay')) t
  where u.decision <> 'held' and (u.position is not null or u.decision = 'accepted')
  having count(*) > 0;

  perform hold_positions(p_topic_ids, p_partitions, v_held_at, v_held_for);

  select array_agg(s.tenant), array_agg(s.tasks), array_agg(s.bytes)
    into v_tenants, v_room_tasks, v_room_bytes
  from (
    select u.tenant, sum(u.tasks) as tasks, sum(u.tasks * octet_length(u.value)::bigint) as bytes
    from unnest(p_tenant, v_decision, v_tasks, p_value) u(tenant, decision, tasks, value)
    where u.decision = 'accepted'
    group by u.tenant order by u.tenant
  ) s;
  if v_tenants is not null then
    insert into budget (tenant, max_tasks, max_bytes)
    select t, v_ledger.default_tenant_tasks, v_ledger.default_tenant_bytes
    from unnest(v_tenants) t where not exists (select from budget b where b.tenant = t offset 0);
    perform charge_budgets(v_tenants, v_room_tasks, v_room_bytes);
  end if;

  return query select u.decision, u.reason
    from unnest(v_decision, v_reason) with ordinality u(decision, reason, ord) order by u.ord;
end $$;
revoke all on function escapement.admit_mixed from public;
