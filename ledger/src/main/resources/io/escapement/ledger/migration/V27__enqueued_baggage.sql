-- Not in one transaction with intent: ingest and applications lock the two in opposite orders.
alter table escapement.enqueued add column baggage text;
