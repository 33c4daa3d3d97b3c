-- The kinds that applications have declared; see R__31_kind_declarations.sql. A kind without a row
-- here is an operator's.
create table escapement.kind_declaration (
  kind       text primary key,
  -- Of the application. Null after reset_kind() of an operator's kind, until it is declared.
  source     text,
  -- The columns of the table kind that an operator has set since.
  overridden text[] not null default '{}'
);

-- The logins that get each new kind that they declare first; see R__48_setup_application.sql.
create table escapement.application_login (
  login  name,
  source text,
  primary key (login, source)
);

-- What cancel_task() has removed from the table enqueued, so that its answers don't depend on
-- whether ingest was faster. No index is unique: nobody must wait for an application's transaction.
create table escapement.cancelled_request (
  source       text not null,
  event_id     text not null,
  tenant       text not null,
  kind         text not null,
  subject      text,
  data         bytea,
  cancelled_at timestamptz not null default clock_timestamp()
);
create index cancelled_request_identity on escapement.cancelled_request (source, event_id);
create index cancelled_request_age on escapement.cancelled_request (cancelled_at);

-- Whether the prefix ends a path: then /shop allows /shop and /shop/x, but not /shopping.
alter table escapement.source_grant add column whole boolean not null default false;
