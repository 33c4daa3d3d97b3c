-- As in a ledger that has had its timers for long: retention has examined each of them once.
-- Otherwise it would do so at full speed during the measurement, before it deletes anything.
update escapement.retention set frontier = (select max(id) + 1 from escapement.intent)
