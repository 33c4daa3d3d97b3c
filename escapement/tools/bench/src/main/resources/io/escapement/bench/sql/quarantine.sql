select count(escapement.quarantine(first_task))
from escapement.intent
where namespace = ? and event_id = ?
