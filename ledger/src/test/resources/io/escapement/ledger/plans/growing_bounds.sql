-- For GrowingLedgerPlanPostgresTest. A paragraph starts with the name of its statistics. Each line is a
-- transaction in a session of its own. Its comment limits the rows that it reads from a table and its
-- indexes, or with "pages:" the buffers. With "calls:", it limits the calls of a PL/pgSQL function.
-- With "dead", the line runs once before, after add_former_rows().
-- The grown ledger has 4,400 tasks and 1,000 definitions of each sort.

-- none
select horizon('default', slots(), null, now(), 2, p_limited => '{}') -- task<400
select claim_next('v', 'default', 2) -- task<400 stored_lane<400
select internal_timers('default', slots(), null, null, now(), 'infinity', 2) -- task<400 route<400
set local session authorization escapement_dispatcher; select claim_next('v', 'default', 2) -- calls:may_use_kind<50
select unserved('default', '{}', '{}') -- task<400
select limit_backlogs() -- task<400
select problems() -- task<3000 budget<800
select failures() -- intent<400 task<10000
call as_in_audit('limit_violations()') -- limit_use<600
select internal_cancel_undecided('work', 'acme', null, 'undec', null, null) -- intent<400
select redrive_all('work', 'local', null, 2) -- task<400
select find_tasks('all', p_source => '/s', p_id_prefix => 'no', p_limit => 2) -- intent_source<400
update retention set next_intent = task('done'); select forget(5) -- pages:enqueued<65
select fire_schedules(100) -- kind<200
set local session authorization escapement_dispatcher; select granted_kinds('{work,other}') -- kind_grant<400
set local session authorization escapement_dispatcher; select horizon('lost', slots(), null, now(), 2, p_limited => '{}') -- calls:may_use_kind<20
insert into route select 'default', 'other', name from channel limit 100 on conflict do nothing; select internal_due_lanes('default', null, null, '-infinity', '', 2, 5) -- calls:may_use_kind<50
select sample_backlog() -- dead task<2400 backlog_sample<400
discard plans; select admit_late('unknown', 'acme', 'a') -- dead refusal<400

-- small
select claim_tasks('v', tasks('due', 'waiter')) -- channel<1500
select claim_from(tenants => '{acme,big}', stored => true) -- channel<400 kind<400 route<400 dispatch_limit<400
select claim_next('v', 'default', 2) -- channel<1500 kind<400 route<400 budget<400
select compat_claim_next('acme', 'work') -- channel<400
select cancel_task('/s', 'timer', 'work') -- kind<400
select internal_worker_tasks('v', 'default', 3, '{work}') -- channel<4500
select admit_late('work', 'newcomer', 'j') -- budget<600
select cancel_one(task('timer')); select apply_budget_deltas() -- budget<800
select lane_tasks('default', slots(), '(,work,local)', '{}', now(), 2, '') -- route<1500
select internal_due_lanes('default', null, null, '-infinity', '', 2, 5) -- route<400
select internal_report_worker('v', 'default', '{work}', true) -- process<400
set local session authorization escapement_dispatcher; select report_process(topic(), 'dispatcher', 'h', 1, 'v', 'STOPPED', 0, '{}', '{}', '{local}', '{}', '{}', '{}', '{}') -- route<400
select audit(task('due'), task('due') + 20) -- channel<5000 kind<2500
select problems() -- task<16000 route<5000

-- emptied
update task set state = 'FAILED', due_at = null where id = task('unsure'); select audit(task('due'), task('due') + 20) -- attempt<400
delete from enqueued; call as_in_audit('schedule_violations()') -- intent<400
call as_in_audit('key_violations()') -- keyed_task<4000 task<20000
select problems() -- task<16000 intent<10000
select claim_tasks('v', tasks('timer')) -- kind<400
select forget(5, true) -- pages:task_end<12000
set local enable_seqscan = off; select was_replaced(i, k) from intent i, kind k where i.id = task('predecessor') and k.name = 'latest' -- enqueued<400
select report_budgets() -- pages:budget<1000

-- bloated
select count_due(t, '-infinity', 'infinity', 2) from unnest('{acme,null}'::text[]) t -- task<400
select fire_schedules(3) -- schedule<400
select claim_tasks('v', tasks('record')) -- task<400
select find_tasks('all', p_id_prefix => 'note', p_limit => 2) -- pages:intent<30
select internal_sweep_marks(now()) -- dead task<400
select claim_from(stored => true) -- dead stored_lane<400 task<400
select internal_timers('default', slots(), null, null, now(), 'infinity', 2) -- dead task<400
select internal_worker_tasks('v', 'default', 0, '{work}') -- dead task<400
select find_tasks('running', p_limit => 2) -- dead task<1200
select set_dispatch_limit('kind', 'limited', 3); select claim_tasks('v', tasks('waiter')) -- dead task<1200
call as_in_audit('limit_violations()') -- dead task<1200
select submit('/s', 'a', 'acme', 'latest', 'x', 'anna') -- dead keyed_task<400
select pause('tenant', 'big'); select unserved('default', '{work}', '{local}') -- dead budget<800
select lock_budgets() -- dead budget<400
select admit_late('work', 'acme', 'a') -- dead budget<400
select decide_enqueued(null, false, 3) -- dead enqueued<800

-- current
select find_tasks('finished', 'work', p_source => '/t', p_limit => 2) -- pages:intent<1650
