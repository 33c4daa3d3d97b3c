comment on column escapement.kinds.key_mode is 'NONE, ORDERED or REPLACE; see set_key_mode()';
comment on column escapement.kinds.key_group is
  'kinds of one group share their keys; null without a key mode';
comment on column escapement.kinds.max_wait_millis is
  'how long replacements can put off a task; null: without limit';

comment on column escapement.blocked_keys.tenant is 'the tenant of the key';
comment on column escapement.blocked_keys.key is 'the subject of its requests';
comment on column escapement.blocked_keys.kind is 'the kind of its first task';
comment on column escapement.blocked_keys.channel is 'the channel of its first task';
comment on column escapement.blocked_keys.task is 'its first task, which the others wait for';
comment on column escapement.blocked_keys.namespace is 'the source or recipient of that task''s request';
comment on column escapement.blocked_keys.event_id is 'the id of that task''s request';
comment on column escapement.blocked_keys.reason is
  'RUNNING, DUE, DELAYED, RETRYING, SNOOZED, DEFERRED, PAUSED, PARKED or QUARANTINED';
comment on column escapement.blocked_keys.due_at is 'when that task is due, if it waits for a time';
comment on column escapement.blocked_keys.since is 'since when it holds up the next task';
