-- The kinds that restricted logins may use; see R__07_granted_kinds.sql. A login is restricted if it
-- has a row here. A revoked grant keeps its row, without rights, so that the restriction stays.
create table escapement.kind_grant (
  login       name,
  -- A kind's name, or a prefix followed by "*".
  pattern     text,
  may_enqueue boolean not null,
  may_claim   boolean not null,
  may_read    boolean not null,
  primary key (login, pattern)
);

alter table escapement.process add column login name;
