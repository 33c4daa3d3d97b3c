select count(*) from public.effect
