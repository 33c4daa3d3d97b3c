-- Without reading the rows. Includes those that are not committed.
select case when is_called then last_value else 0 end from public.effect_number_seq
