select count(*) from escapement.intent i join escapement.task t on t.id = i.first_task
where i.namespace = ? and i.event_id = ? and t.state = 'DONE'
