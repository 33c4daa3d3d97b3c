select pg_temp.create_login(?, ?)
