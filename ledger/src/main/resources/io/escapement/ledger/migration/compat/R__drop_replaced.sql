-- Internal functions of earlier versions. They are dropped last, after all their callers have been
-- replaced.
drop function if exists escapement.admit_mixed, escapement.request_fault, escapement.defer_late,
  escapement.cancel_replaced, escapement.copy_id_of, escapement.conflict_reason, escapement.task_line,
  escapement.require_own_key_group, escapement.denied_kinds, escapement.covers_source, escapement.lock_undecided,
  escapement.take_from_limits, escapement.after_verdicts, escapement.share_room, escapement.kept_places,
  escapement.suspects_of, escapement.recount_limits, escapement.has_limit, escapement.limit_requests,
  escapement.limits_of, escapement.lock_due, escapement.held_tenants, escapement.restart_schedule,
  escapement.may_start, escapement.schedule_holds, escapement.settle_one, escapement.settle_completed,
  escapement.from_now, escapement.cron_weekdays, escapement.require_same_in_spring,
  escapement.full_budgets, escapement.leased, escapement.hold_positions, escapement.reservation_figures,
  escapement.has_keys, escapement.settle, escapement.settle_each, escapement.fold_locked,
  escapement.fold_slips, escapement.fold_timers, escapement.lock_rival, escapement.find_rival,
  escapement.meet_rivals, escapement.replace_rivals;
drop function if exists escapement.claim_from_lanes, escapement.finalize_claims_of, escapement.claim_granted,
  escapement.take_permits, escapement.leased_answer, escapement.is_claimable, escapement.claim_obstacle,
  escapement.set_aside, escapement.task_outcome, escapement.delayed_value, escapement.is_held_by_schedule,
  escapement.outbox_stores_events, escapement.has_prefix_rights, escapement.has_all_rights;
drop type if exists escapement.limit_request, escapement.limit_verdict;
