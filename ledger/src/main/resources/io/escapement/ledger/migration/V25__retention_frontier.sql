-- Where forget() continues if it examines only the intents that have become old since.
alter table escapement.retention add column frontier bigint not null default 0;
