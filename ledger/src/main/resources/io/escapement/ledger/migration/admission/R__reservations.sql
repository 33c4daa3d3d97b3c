-- A tenant may reserve tasks and bytes of the global budget. What a request needs beyond its
-- tenant's reservation must leave all unused reservations free. The global row stores their sum,
-- and whoever changes a tenant's use or reservation changes that sum under the same lock.
--
-- These functions have no settings of their own, so that they are inlined.

-- How much of a reservation, of tasks or of bytes, is not used.
create or replace function escapement.unused(reserved bigint, used bigint) returns bigint
language sql immutable parallel safe
return greatest(reserved - used, 0);

-- How much of a change in a tenant's use lies within its reservation. Negative if the change is.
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

-- How much of the global budget's free tasks or bytes a tenant can get, given what is unused of all
-- reservations and of its own.
create or replace function escapement.available(free bigint, all_unused bigint, own_unused bigint)
returns bigint
language sql immutable parallel safe
return least(free, own_unused + greatest(free - all_unused, 0));
