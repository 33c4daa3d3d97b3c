-- What must be true of every row that requests write. The ledgers of the tests have these rules; see
-- V1__tables.sql.
alter table escapement.intent
  add check (octet_length(namespace) between 1 and 1024),
  add check (octet_length(event_id) between 1 and 512),
  add check (octet_length(tenant) between 1 and 128),
  add check (octet_length(subject) between 1 and 1024),
  add check (slot between 0 and 255),
  add check (task_count >= 0);
alter table escapement.task
  add check (bytes >= 0),
  add check (attempt >= 0),
  add check (tries_left >= 0),
  add check (max_attempts between 1 and 1000),
  add constraint claimed_iff_lease check
    ((state = 'CLAIMED') = (lease_until is not null)
     and (state = 'CLAIMED') = (lease_owner is not null)
     and (state = 'CLAIMED') = (claimed_at is not null)
     and (state = 'CLAIMED') = (action is not null)),
  add constraint waiting_has_due_and_tries check (
    case state
      when 'SCHEDULED' then not uncertain and tries_left > 0
      when 'UNKNOWN' then uncertain and (due_at is null or tries_left > 0)
      when 'CLAIMED' then true
      when 'QUARANTINED' then true
      else not uncertain
    end),
  add constraint ended_has_no_due check (state < 'QUARANTINED' or due_at is null),
  add constraint first_sent_iff_sending_or_uncertain check (
    (first_sent_at is not null) = (uncertain or coalesce(action = 'SEND', false)));
alter table escapement.attempt
  add check (number > 0);
alter table escapement.budget
  add check (used_tasks >= 0),
  add check (used_bytes >= 0),
  add check (drain_rate >= 0),
  add exclude (tenant with =);
alter table escapement.ingest_position
  add check (position >= 0),
  add check (held_for in ('global_full', 'tenant_full')),
  add exclude (topic_id with =, partition with =),
  add constraint held_whole check ((held_since is null) = (held_for is null));
