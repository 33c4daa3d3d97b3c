-- A worker's mark names its queue and its transaction, so that the next fetch finds it. This file
-- locks no other table, because completions lock both "rule" and "effect".
alter table escapement.effect add column queue text, add column xact bigint;
