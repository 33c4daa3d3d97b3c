select pg_temp.send_wake_ups(?)
