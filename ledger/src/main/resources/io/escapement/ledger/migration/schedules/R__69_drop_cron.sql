drop function if exists escapement.restart_schedule, escapement.from_now, escapement.cron_weekdays,
  escapement.require_same_in_spring;
