-- For GrowingLedgerPlanPostgresTest. Each paragraph is a transaction in a session of its own, and each
-- line a call. A function keeps the plans of its first call in a session, so callers with fewer
-- settings come first. The comment after a call names the tables and indexes that it may read whole;
-- a prefix like "small:" allows it only with those statistics.

-- Helpers, as functions without settings call them
select lock_budgets()
select lock_task(0)
select intents_of('/s', 'due')
select tasks_of('/s', 'due')
select lock_schedule('/s', 'none')
select is_configured('acme')
select require_request('read', '/s', 'due'), commanded(tasks('due')), withheld_due(task('deferred'))
select state_of(t), task_limits(array[t]) from lock_task(task('permit')) t
select enqueued_key_wait((select jsonb_populate_record(null::enqueued, '{"tenant": "full", "key_hash": 1, "id": 1000000}')))
select count_due(t, '-infinity', 'infinity', 2) from unnest('{acme,null}'::text[]) t
select limit_backlogs() -- dispatch_limit limit_use_pkey
select key_figures() -- emptied:task_troubled_by_tenant
select is_held_open(null, 'default', 'work', 'local', now()), is_held_open(task('lost'), null, null, null, null)
delete from kind_grant where login = 'escapement_dispatcher' and pattern in ('wo*', 'call', 'shop.*') -- kind_grant
set local session authorization escapement_dispatcher
select granted_kinds('{work}')

-- Kafka requests
select admit_late('work', 'acme', 'a', 'b')
select admit_late('work', 'acme', 'a', 'c', 'due') -- ingest_position_pkey
select admit_late('note', 'acme', 'd')
select admit_late('ordered', 'acme', 'e'), admit_late('latest', 'acme', 'f', 'g') -- ingest_position_pkey
select admit_late('work', 'full', 'h'), admit_late('unknown', 'acme', 'i') -- ingest_position_pkey
select admit_late('work', 'newcomer', 'j') -- budget_pkey ingest_position_pkey

-- Commands
select send_command('a', 'escapement.reschedule', json_build_object('event_id', 'due', 'due', now() + interval '1 us'))
select send_command('b', 'escapement.cancel', '{"event_id": "due2"}')
select send_command('c', 'quarantine', json_build_object('task', task('timer')))
select read_ahead(topic(), 0, 1, 3, null, '{2}', '{/s}', '{d}', '{escapement.cancel}', array['{"event_id": "undecided"}'], '{""}', '{""}', array[to_micros(now())]) -- emptied:stored_command_ready
select command('requests', topic(), 0, 1, 1, 2, null, null, '/s', 'd', 'escapement.cancel', '{}', '', '', now(), null)
select run_stored_command()
select release_deferred(topic(), 0, 1, now(), 2)
select partitions_behind() -- ingest_position

-- Enqueued requests
select internal_ingest_work(null) -- ingest_position
select enqueue('/s', t || k, k, 'x', t, p_subject => 'anna') from unnest('{acme,full}'::text[]) t, unnest('{work,latest,note}'::text[]) k
select retry(task('failed'), 1) -- reused_id_pkey emptied:intent_pkey
select decide_enqueued(null, false, 3)
select decide_enqueued(null, false, 20) -- attempt
select decide_enqueued(null, true, 6)
select set_tenant('full', 3) -- budget
select decide_enqueued(null, true, 6)

-- Claims that admit
select enqueue('/s', 'a', 'work', 'x', 'acme')
select internal_worker_tasks('w', 'default', 2, '{work}', pg_current_xact_id()::text::bigint)
select enqueue('/s', 'b', 'ordered', 'x', 'acme', p_subject => 'anna'), enqueue('/s', 'c', 'work', 'x', 'full')
select internal_worker_tasks('w', 'default', 2, '{work}', pg_current_xact_id()::text::bigint)

-- Submitting, and applying deltas
select fold() -- timer_count
select submit('/s', k, 'acme', k, 'x', 'anna') from unnest('{work,note,ordered,latest,unknown}'::text[]) k
select submit('/s', 'a', 'full', 'work', 'x'), submit('/s', 'due', 'acme', 'work', 'x', 'anna')
select submit('/s', 'b', 'acme', 'ordered', 'x', 'busy-key')
select cancel_one(task('timer'))
select fold() -- timer_count
select report_budgets() -- budget budget_report
select sample_backlog() -- task_route

-- Applications
set local session authorization escapement_app
select enqueue('/s', 'a', 'work', 'x', 'acme'), enqueue('/s', 'b', 'other', 'x', 'acme')
select find_task('/s', id, 'work') from unnest('{running,deferred,failed,undecided}'::text[]) id
select task_result('/s', id, 'work') from unnest('{done,undecided}'::text[]) id
select schedule_task('/s', 'reused', 'work', 'x', 'acme')
select internal_schedule_tasks('/s', '{work/1,work/1,other/2,reused,done}', '{work,work,other,work,work}', '{x,x,x,x,x}', '{acme,acme,acme,acme,acme}')
select internal_schedule_tasks('/s', '{work/1~0123456789abcde,other/2}', '{work,other}', '{x,x}', '{acme,acme}', '{anna,anna}')
select internal_list_tasks('/s', '{work}', s::text[], p_limit => 2) from unnest(array[null, '{SCHEDULED}', '{UNKNOWN,QUARANTINED,FAILED}']) s
select internal_list_tasks('/s', '{work}', p_tenant => t, p_subject => s, p_limit => 2) from unnest('{acme,null}'::text[]) t, unnest('{anna,nobody}'::text[]) s
select internal_names_of_ids('/s', '{other,work}', '{1,2}') -- process
select reschedule_task('/s', id, 'work', now()) from unnest('{timer,deferred,a}'::text[]) id
select cancel_task('/s', id, 'work') from unnest('{timer,running,a}'::text[]) id
do $$ begin perform cancel('/other', 'a'); exception when sqlstate '28000' then end $$

-- Changes by request
select reschedule_request('/s', id, now()) from unnest('{timer,follower,undecided,unsure,note}'::text[]) id
select cancel('/s', id) from unnest('{timer,follower,undecided,unsure,running,retried,none}'::text[]) id

-- Changes by task
select reschedule(task(id), 0, now()) from unnest('{follower,deferred,timer}'::text[]) id
select quarantine(task('last')), redrive(task('last'), 0), redrive(task('quarantined'), 0)
select resolve(task('parked'), 'DONE')
select cancel_one(task(id)) from unnest('{follower,unsure,running,retried}'::text[]) id
select retry(task('failed'), 1), retry(task('failed'), 1) -- reused_id_pkey emptied:intent_pkey
select set_dispatch_limit('kind', 'limited', 2), set_dispatch_limit('tenant', 'acme', 5) -- task_leased
select redrive_all('ordered', null, null, 2) -- stored_command emptied:task_pkey

-- Claims by id
select due_task('/s', 'due')
select lanes_of(tasks('due', 'due2'))
select internal_has_rate(tasks('due', 'waiter'))
select claim_tasks('v', tasks('due', 'note', 'unsure', 'predecessor', 'record', 'record2', 'retried', 'expired', 'timer', 'running'), 0)
select claim_tasks('v', tasks('waiter'), p_waiter => 'v')
select claim_tasks('v', array[task('hourly/' || iso(last_at))]) from schedule where (source, name) = ('/s', 'hourly')
select expect(count(*) > 0) from internal_repeat_claim('w', internal_tasks_of_claim('w', 'default', 1000))
select repeat_claim('w', tasks('running', 'late')) -- task_parked task_waiting
select internal_tasks_of_claim('w', 'default', 1000)
select internal_resume_records(array[record_key], 3) from task where id = task('record')
select set_dispatch_limit('kind', 'limited', 3) -- task_leased
select claim_tasks('v', tasks('waiter')) -- task_leased

-- Results
select outcome(task('done'), 1), outcome(task('marked'), 1)
select known_claims(tasks('running', 'done'), '{1,1}', array[now(), now()])
select renew(tasks('running', 'running2'), '{1,9}'), fence(task('running'), 1) -- emptied:task
select internal_timeout_notes(tasks('running', 'running2'), '{1,1}')
select internal_note_transactions(tasks('running', 'running2'), '{1,1}', array[now(), now()])
select internal_mark_one(task('running'), 1, null, null, now(), null)
select internal_finalize_marks(tasks('running', 'done') || array(select generate_series(-40, -1)::bigint))
select complete_tasks(tasks('running2', 'head'), '{1,1}')
do $$ begin perform complete_tasks(tasks('permit'), '{9}'); exception when sqlstate 'ES003' then end $$
select observe(tasks('permit'), '{1}', '{FAILED}')
select observe(tasks('sent', 'late', 'done', 'lost'), '{1,1,1,1}', '{ACCEPTED,ACCEPTED,COMPLETED,COMPLETED}')
select advance_keys(5)

-- Recovery
select reclaim('lost', '{7}', 3) -- small:task_lane
select reclaim('default', slots(), 3) -- small:task_waiting
select internal_sweep_marks(now())
select forget(5, true) -- key_cursor_pkey worker_cursor stored_lane_turn refusal stored_command task_leased task_quarantined task_waiting emptied:keyed_task_blocking small:reused_id_age emptied:task_of_record_key emptied:task_of_schedule none:task_parked
update retention set next_intent = task('done')
select forget(5) -- key_cursor_pkey small:reused_id_age
select forget(5) -- key_cursor_pkey worker_cursor refusal stored_command task_waiting emptied:keyed_task_blocking small:reused_id_age small:task_leased emptied:task_of_schedule none:task_parked small:task_quarantined

-- Claims after hints
select expect(claim_from(hinted => tasks('due', 'timer') || 0::bigint) = 1)
select expect(claim_from(hinted => tasks('due2', 'note', 'unsure', 'record', 'retried', 'expired', 'waiter')) > 0)
select expect(claim_from(tenants => '{big}') > 0)
select expect(claim_from(tenants => '{acme,full,idle}') > 0)

-- Claims with a cursor
select expect(claim_from(stored => true) > 0)
select claim_from(stored => true, tenants => '{big}', ended => '{acme,big}')
select claim_from(lanes => due_lane_of('acme', 'limited'))
select claim_from(lanes => due_lane_of('', 'bulk') || due_lane_of('acme', 'work'))
select expect(claim_from(lanes => array(select unnest(due_lane_of('t' || n, 'work')) from generate_series(1, 40) n) || due_lane_of('full', 'work'), tasks => 1) = 1)

-- Claims of whole routes
select expect(claim_from(lanes => due_lane_of('', 'work'), stored => true, tasks => 128) > 0)

-- Claims under a tenant's limit
select set_dispatch_limit('tenant', 'big', 1) -- task_leased
select claim_from(stored => true) -- task_leased
select claim_from(stored => true, ended => '{big}') -- task_leased
select set_dispatch_limit('tenant', 'big', 2) -- task_leased

-- Claims with a search
select expect(count(*) = 2) from claim_next('v', 'default', 2, p_resume => true)
select claim_next('v', 'default', 2, p_resume => true)
select claim_next('v', 'default', 2, '{work}')
select pause('tenant', 'big')
select claim_next('v', 'default', 2, p_resume => true)

-- Timers
select internal_timers('default', slots(), null, null, now(), 'infinity', 2)
insert into route values ('lost', 'work', 'local')
select internal_timers('lost', slots(), '{work}', '{local,mail}', '-infinity', now(), 2)

-- Searches of earlier releases
select claim_due('v', 'default', null, null, 2)
select horizon('default', slots(), null, now(), 2, p_limited => '{}')
select horizon('lost', slots(), null, now(), 2, p_limited => '{}')
select horizon('default', slots(), '{work}', now(), 2, p_limit => 5, p_limited => '{}')
select horizon('default', slots(), null, now(), 2) -- dispatch_limit limit_use_pkey task_route
select claim_due('v', 'default', null, '{work}', 2)
select unserved('default', '{bulk}', '{local}')
select pause('tenant', 'full')
select claim_due('v', 'default', null, null, 2)
select pause('tenant', 'big')
select claim_due('v', 'default', null, null, 2) -- budget_pkey key_slip_xact task_lane
select unserved('default', '{work}', '{local}') -- budget_pkey task_lane task_route

-- Lanes of earlier releases
select lane_tasks('default', slots(), l::lane, '{}', now(), 2, '') from unnest(array['(,work,local)', '(acme,work,local)']) l
select internal_due_lanes('default', null, null, '-infinity', '', 2, 5)
select compat_claim_next('acme', 'work'), compat_claim_next('', 'work'), compat_claim_next('acme', null), compat_claim_next('acme', 'limited')

-- Restricted dispatchers
set local session authorization escapement_dispatcher
select fence(task('running'), 1) -- emptied:kind_grant_pkey emptied:task emptied:task_pkey
select granted_kinds('{work,other,shop.job,bulk}')
select lanes_of(tasks('due', 'denied'))
select outcome(task('done'), 1)
select internal_mark_one(task('owned'), 1, null, null, now(), null)
select complete(tasks('running'), '{1}')
select claim_tasks('v', tasks('due', 'denied'))
select claim_from(hinted => tasks('due2', 'denied'), tenants => '{big}', stored => true)
select claim_next('v', 'default', 2)
select internal_repeat_claim('v', internal_tasks_of_claim('v', 'default', 1000))
select internal_timers('default', slots(), null, null, now(), 'infinity', 2)
select claim_due('v', 'default', null, null, 2)
select horizon('default', slots(), null, now(), 2, p_limit => 5, p_limited => '{}')

-- Workers
select worker_heartbeat(token('running'))
select worker_finish(token('running'))
select count(*) from worker_fetch('v', 'default', 3, '{work,limited}') -- small:task_waiting
select expect(state = 'DONE') from lock_task(task('running'))
select expect(state = 'FAILED') from lock_task(task('expired'))
select worker_finish(token('running2'))
select count(*) from worker_fetch('v', 'default', 3, '{work,limited}')
select expect(state = 'DONE') from lock_task(task('running2'))
select count(*) from worker_fetch('v', 'default', 3)

-- Records
select admit('{own.later}', '{00000000-0000-0000-0000-00000000000a}', '{0}', '{null}', '{2}', '{null}', '{1,1}', '{0,1}', null, null, '{/own.later,/own.later}', '{0-0,0-1}', '{acme,acme}', '{kafka,kafka}', '{id,id}', array_fill(to_micros(now()) - 9, '{2}'), array_fill(to_micros(now()) - 5, '{2}'), null, null, array_fill('application/vnd.escapement.delayed+json'::text, '{2}'), array_fill('{"topic": "topic"}'::bytea, '{2}'), null) -- ingest_position_pkey record_source_pkey record_source
select internal_record_sources('{own.later}') -- record_source_pkey record_source
select claim_tasks('v', array(select first_task from intent where (namespace, event_id) = ('/own.later', '0-1'))) -- record_source_pkey record_source
select internal_read_records_ahead('00000000-0000-0000-0000-00000000000a', 0, '{2}', '{/own.later}', '{0-2}', '{acme}', '{kafka}', '{id}', '{0}', '{true}') -- record_source_pkey record_source
select internal_records_read('own.later', '00000000-0000-0000-0000-00000000000a', '{0}', '{2}', clock_timestamp()) -- record_source_pkey record_source task_cancellable_record
select internal_refuse_topic('kafka', 'topic', 'missing', 'p')
select claim_tasks('v', tasks('record', 'record2')) -- refused_topic refused_topic_pkey
update refused_topic set probe_at = now() -- refused_topic refused_topic_pkey
select internal_refused_topics('{kafka}'), internal_resume_topic('kafka', 'topic', 'p') -- refused_topic refused_topic_pkey

-- Schedules
select run_schedule('/s', 'idle'), run_schedule('/s', 'hourly')
select fire_schedules(3)
update schedule set next_at = now() - interval '1 day', wake_at = now() - interval '1 day', done_until = now() - interval '1 day' where source = '/s' and name in ('hourly', 'idle') -- schedule schedule_pkey
select fire_schedules(3)

-- History
select history('/s', id) from unnest('{follower,waiter,held,hourly}'::text[]) id -- attempt budget deferred enqueued intent intent_source keyed_task operator_action schedule task emptied:intent_identity emptied:refusal emptied:task_expiring emptied:task_lane emptied:task_leased emptied:task_of_record_key none:task_parked emptied:task_route emptied:task_troubled_by_tenant task_cancellable_record
select * from requests where namespace = '/s' and event_id = 'running' -- emptied:intent_pkey
select * from task_summaries where task = task('failed') -- emptied:intent_pkey

-- Checks
select activity('work')
select audit(task('due'), task('due') + 20) -- deferred_pkey

-- Monitoring
select figures() -- application_login attempt budget deferred dispatch_limit enqueued ingest_position intent_pkey keyed_task_blocking kind_declaration limit_use_pkey refusal schedule_skipping stored_command stored_command_ready task task_leased task_parked task_pkey task_quarantined task_waiting emptied:enqueued_new emptied:enqueued_waiting_identity emptied:task_troubled_by_tenant

-- Views
select * from retrying -- task_troubled_by_tenant small:task emptied:task_troubled_by_kind
select with_declared_times(c, (name, contract, timeout / 2, settle, null, false), '{}') from channel c where name = 'kafka' -- task task_leased task_troubled_by_kind
select * from backlog -- deferred task_leased task_lane task_parked task_pkey task_quarantined task_waiting timer_count small:task
select * from in_flight where queue = 'default'

-- Lists
select find_tasks(s, p_limit => 2) from unnest('{scheduled,retrying,parked,quarantined,finished}'::text[]) s
select find_tasks(s, p_tenant => 'acme', p_limit => 2) from unnest('{scheduled,retrying,parked,quarantined,finished}'::text[]) s
select find_tasks(s, 'work', p_limit => 2) from unnest('{scheduled,quarantined,finished}'::text[]) s
select find_tasks(s, 'call', p_limit => 2) from unnest('{retrying,parked}'::text[]) s
select find_tasks('scheduled', 'work', p_after => 'withheld:(0,0,,,)', p_limit => 2)
select find_tasks('running', p_limit => 2) -- task_leased
select find_tasks('outstanding', 'ordered', 'acme', p_key => 'busy-key', p_limit => 2) -- keyed_task
select find_tasks('all', p_tenant => t, p_subject => s, p_limit => 2) from unnest('{acme,null}'::text[]) t, unnest('{busy-key,nobody}'::text[]) s
select find_tasks('all', p_source => '/s', p_limit => 2)
select find_tasks('all', p_id_prefix => 'note', p_limit => 2)
