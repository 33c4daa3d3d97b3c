alter table escapement.enqueued
  -- The number of tasks that a waiting request needs room for.
  add column tasks int not null default 1,
  -- Why a waiting request could not be stored, and when it is tried again.
  add column failure text,
  add column retry_at timestamptz;
-- The old one reads these rows by position. R__19_decide_enqueued.sql creates it again.
drop function if exists escapement.decide_enqueued;
