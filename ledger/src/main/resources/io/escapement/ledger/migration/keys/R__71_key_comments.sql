comment on column escapement.kinds.key_mode is 'NONE, ORDERED or REPLACE; see set_key_mode()';
comment on column escapement.kinds.key_group is
  'kinds of one group share their keys; null without a key mode';
comment on column escapement.kinds.max_wait_millis is
  'how long replacements can put off a task; null: without limit';
