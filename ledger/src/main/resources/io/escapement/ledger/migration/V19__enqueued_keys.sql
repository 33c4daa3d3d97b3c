-- Null unless the request has a key; see admission/R__18_enqueued_keys.sql.
alter table escapement.enqueued add column key_hash bigint;
