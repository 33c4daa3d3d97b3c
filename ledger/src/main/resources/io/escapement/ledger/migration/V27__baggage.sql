-- Context for the logs of a request's handler, as W3C's header.
alter table escapement.intent add column baggage text;
alter type escapement.request add attribute baggage text;
alter type escapement.claim_answer add attribute baggage text;
