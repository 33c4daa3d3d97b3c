update public.job set claimed_until = clock_timestamp() + interval '30 seconds'
where id = any(array(
  select id from public.job where claimed_until is null and due_at <= now()
  order by due_at limit ?
  for update skip locked))
returning id
