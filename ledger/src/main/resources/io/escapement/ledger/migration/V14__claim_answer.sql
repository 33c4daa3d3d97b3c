-- What a claim says about one task; see R__20_claim.sql. New attributes are appended.
create type escapement.claim_answer as (
  task_id bigint, answer text, state escapement.task_state, attempt int, tenant text, kind text,
  channel text, slot int, action escapement.task_action, uncertain boolean, address text,
  lease_micros bigint, timeout_micros bigint, due_at timestamptz, claimed_at timestamptz,
  tries_left int, idempotency_key text, namespace text, event_id text, subject text,
  content_type text, value bytea, accepted_at timestamptz, traceparent text);
