-- Computes the key of a request. These functions have no settings of their own, so that they are
-- inlined.

create or replace function escapement.hash_key(name text) returns uuid
language sql stable parallel safe
return encode(substr(sha256(convert_to(name, 'UTF8')), 1, 16), 'hex')::uuid;

-- Kinds with the same key space share their keys. A key space is the name of the kind's group. If
-- several groups have that name, chr(2) and a suffix follow. Null without a key mode.
create or replace function escapement.key_space_of(k escapement.kind) returns text
language sql immutable parallel safe
return case when k.key_mode is not null then coalesce(k.key_space, k.key_group, k.name) end;

-- The key of a request of the kind k; null if it has none.
create or replace function escapement.key_of(k escapement.kind, tenant text, subject text)
returns uuid
language sql stable parallel safe
return case when k.key_mode is not null and subject is not null then
  escapement.hash_key(concat_ws(chr(1), tenant, escapement.key_space_of(k), subject)) end;

-- The value of enqueued.key_hash, which is odd; null if the request has no key. If two keys of a
-- tenant collide, their requests are merely decided in a common order.
create or replace function escapement.enqueued_key_hash(k escapement.kind, subject text)
returns bigint
language sql immutable
return hashtextextended(subject, hashtextextended(escapement.key_space_of(k), 0)) | 1;
