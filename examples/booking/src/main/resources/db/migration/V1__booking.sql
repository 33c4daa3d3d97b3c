create table booking (
  id    bigint generated always as identity primary key,
  guest text not null,
  state text not null
);
