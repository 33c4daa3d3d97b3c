select sum(tasks) from escapement.ended
