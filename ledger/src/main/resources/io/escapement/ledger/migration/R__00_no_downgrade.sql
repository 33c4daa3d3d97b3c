-- Release 6ea6960 would replace newer functions by its own, and so change the idempotency keys of
-- converted tasks. Its Flyway refuses a ledger with a repeatable migration that it does not have,
-- such as this one. Later versions check for themselves: see SchemaState.isTooNew.
select;
