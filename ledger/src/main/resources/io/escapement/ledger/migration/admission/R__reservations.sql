-- A tenant may reserve tasks and bytes of the global budget. A request that exceeds its tenant's
-- reservation must leave all unused reservations free. The global row stores their sum. Every
-- change of a tenant's use or reservation updates that sum under the same lock.
--
-- These functions have no settings of their own, so that they are inlined.

-- The unused part of a reservation of tasks or bytes.
create or replace function escapement.unused(reserved bigint, used bigint) returns bigint
language sql immutable parallel safe
return greatest(reserved - used, 0);

-- The part of a change in a tenant's use that lies within its reservation. It has the sign of the
-- change.
create or replace function escapement.within_reservation(reserved bigint, used bigint,
  change bigint) returns bigint
language sql immutable parallel safe
return escapement.unused(reserved, used) - escapement.unused(reserved, used + change);

-- Whether the global budget g has room for tasks and bytes that no reservation covers.
create or replace function escapement.has_shared_room(g escapement.budget, tasks bigint,
  bytes bigint) returns boolean
language sql immutable parallel safe
return (tasks <= 0 or tasks <= g.max_tasks - g.used_tasks - g.unused_tasks)
  and (bytes <= 0 or bytes <= g.max_bytes - g.used_bytes - g.unused_bytes);

-- The free tasks or bytes of the global budget that a tenant can use. all_unused is the unused part
-- of all reservations, and own_unused that of the tenant's.
create or replace function escapement.available(free bigint, all_unused bigint, own_unused bigint)
returns bigint
language sql immutable parallel safe
return least(free, own_unused + greatest(free - all_unused, 0));
