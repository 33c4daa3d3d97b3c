select count(*) from (select escapement.enqueue(?, ?, ?, ?, ?)) enqueued
