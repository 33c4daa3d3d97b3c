-- See with_earlier_claims(). It replaces recount_until, which released functions use during an upgrade.
alter table escapement.limit_use add column earlier_claims text[];
