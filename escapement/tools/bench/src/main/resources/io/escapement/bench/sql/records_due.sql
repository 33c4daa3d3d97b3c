select due_at from escapement.task where kind = 'kafka' and state = 'SCHEDULED' order by due_at
