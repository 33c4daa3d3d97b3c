drop function if exists escapement.restart_schedule, escapement.from_now;
