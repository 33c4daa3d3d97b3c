create table invoice (
  id       bigint primary key,
  tenant   text not null,
  customer bigint not null
);

create table note (
  tenant   text not null default current_setting('app.tenant'),
  customer bigint not null,
  text     text not null
);
alter table note enable row level security, force row level security;
create policy own_notes on note using (tenant = current_setting('app.tenant'));
