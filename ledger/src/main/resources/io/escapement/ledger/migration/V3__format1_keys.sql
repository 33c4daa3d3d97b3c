-- Tasks up to this id were accepted in format 1 and keep its idempotency key, "<ledger>-<task>",
-- because a provider may know it. Null unless the ledger was converted; see format1/tables.sql.
alter table escapement.ledger add column last_format1_task bigint;
update escapement.ledger
set last_format1_task = nullif(current_setting('escapement.last_format1_task', true), '')::bigint;
