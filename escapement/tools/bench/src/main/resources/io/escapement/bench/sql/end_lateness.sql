-- Nanoseconds from the due time to the stored result, of the attempts that were due since a time.
select (extract(epoch from finished_at - due_at) * 1e9)::bigint from escapement.attempt where due_at >= ?
