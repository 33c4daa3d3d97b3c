drop function if exists escapement.take_from_limits, escapement.after_verdicts, escapement.share_room,
  escapement.kept_places, escapement.suspects_of, escapement.recount_limits, escapement.has_limit,
  escapement.limit_requests, escapement.limits_of, escapement.lock_due, escapement.held_tenants;
drop type if exists escapement.limit_request, escapement.limit_verdict;
