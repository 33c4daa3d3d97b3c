comment on column escapement.kind_grants.login is 'the restricted login, or a role of such logins';
comment on column escapement.kind_grants.kind is 'a kind, or a prefix of kinds followed by *';
comment on column escapement.kind_grants.may_enqueue is
  'whether it may enqueue, cancel and reschedule requests of its sources';
comment on column escapement.kind_grants.may_claim is
  'whether it may claim tasks of any source, read their data and report their results';
comment on column escapement.kind_grants.may_read is
  'whether it may call history() for its sources; false: the grant was revoked';
