create schema if not exists escapement;
set local search_path = escapement;

-- From this table, escapement migrate knows what has been applied.
create table if not exists escapement.flyway_schema_history (
  installed_rank int constraint flyway_schema_history_pk primary key,
  version        varchar(50),
  description    varchar(200) not null,
  type           varchar(20) not null,
  script         varchar(1000) not null,
  checksum       int,
  installed_by   varchar(100) not null,
  installed_on   timestamp not null default now(),
  execution_time int not null,
  success        boolean not null
);
create index if not exists flyway_schema_history_s_idx on escapement.flyway_schema_history (success);
