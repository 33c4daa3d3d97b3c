create table booking (
  id     bigint primary key,
  paid   boolean not null,
  closed boolean not null
);

create table fee (
  id         uuid primary key,
  booking_id bigint not null,
  cents      int not null check (cents > 0),
  written_in bigint not null default txid_current()
);

create table account (
  id      bigint primary key,
  version int not null
);
