-- As an application does in a long transaction.
select count(*) from (select escapement.enqueue('/held', 'held', 'bench', '{}', 'held')) enqueued
