-- An uncertain task stays uncertain if it is quarantined by an action.
alter table escapement.rule
  drop constraint rule_check2,
  add constraint uncertain_only_unknown_or_quarantined
    check (next_uncertain = (next_state = 'UNKNOWN' or observation = 'QUARANTINE' and uncertain));

-- When the latest failed attempt of the minute ended.
alter table escapement.minute_total add column failed_at timestamptz;
