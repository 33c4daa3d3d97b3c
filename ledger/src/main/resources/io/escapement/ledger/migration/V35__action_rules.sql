-- An uncertain task stays uncertain if it is quarantined by an action.
alter table escapement.rule
  drop constraint rule_check2,
  add constraint uncertain_only_unknown_or_quarantined
    check (next_uncertain = (next_state = 'UNKNOWN' or observation = 'QUARANTINE' and uncertain));
