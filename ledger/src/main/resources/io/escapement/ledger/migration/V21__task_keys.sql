-- The key of a task that has one; see keys/R__11_keys.sql.
alter table escapement.task add column key_hash uuid;
