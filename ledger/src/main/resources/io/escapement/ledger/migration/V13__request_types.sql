-- A request on its way into the ledger. Whoever builds one sets its fields by name, so that an
-- attribute can be appended while older functions run.
create type escapement.request as (
  -- Its place in the batch, from 1.
  ord             int,
  -- Where its record is: an index into the partitions of the batch. Without one it gets no receipt.
  partition_index int,
  record_offset   bigint,
  -- The record's key and headers, for a dead letter.
  envelope        bytea,
  -- 'invalid' or 'oversize' if the caller has refused it already, and why.
  refused         text,
  refused_for     text,
  source          text,
  event_id        text,
  tenant          text,
  kind            text,
  subject         text,
  -- Microseconds since 1970. No due time means now, no expiry never.
  issued          bigint,
  due             bigint,
  expires         bigint,
  max_attempts    int,
  content_type    text,
  value           bytea,
  traceparent     text
);

-- What admission has found out about a request.
create type escapement.verdict as (
  -- Null while it is undecided.
  decision    text,
  reason      text,
  -- From validation: the decision, unless the identity is known already.
  obstacle    text,
  -- From validation: the identity's namespace, and what the tasks get. There is one for each channel.
  namespace   text,
  channels    text[],
  slot        int,
  queue       text,
  tries       int,
  -- The intent with its identity. If this batch has inserted it, the leader is the request that it
  -- was made from.
  intent      bigint,
  leader      int,
  -- If a budget is full: the milliseconds after which it should be sent again.
  retry_after bigint
);

-- A partition that requests of a batch come from. For enqueued requests it has no topic id.
create type escapement.batch_partition as (
  topic       text,
  topic_id    uuid,
  partition   int,
  -- The position after the batch.
  next_offset bigint,
  -- When its requests wait for room instead of being refused; see fit_requests().
  hold        text
);
