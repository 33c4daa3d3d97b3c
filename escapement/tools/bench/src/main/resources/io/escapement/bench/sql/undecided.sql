select count(*) from (select from escapement.enqueued limit 1) one
