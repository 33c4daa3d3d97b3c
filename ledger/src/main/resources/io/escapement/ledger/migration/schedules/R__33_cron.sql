-- Reads cron expressions. Errors have the code 22023; recurrence_of() adds the expression to them.

-- The sorted values of one field, in upper case. p_names are the names of the values from p_min on.
create or replace function escapement.cron_values(p_field text, p_text text, p_min int, p_max int,
  p_names text[] default '{}') returns smallint[]
language plpgsql immutable set search_path = escapement, pg_temp as $$
declare
  c_last_day constant int := 32;
  v_item text;
  v_parts text[]; -- first value, last value, step
  v_ends int[];
  v_step int;
  v_values int[] := '{}';
begin
  foreach v_item in array string_to_array(p_text, ',') loop
    if v_item = 'L' and p_field = 'day' then
      v_values := v_values || c_last_day;
      continue;
    elsif v_item ~ '#|^(\d*|[A-Z]{3})L(W|-\d+)?$|^\d*W$' and v_item <> 'JUL' then
      raise exception '% % uses %, which is not supported; of L, W and # there is only L as the last day of a month',
        p_field, v_item, coalesce(substring(v_item from '#|W$'), 'L') using errcode = '22023';
    end if;
    v_parts := regexp_match(v_item, '^(?:\*|([0-9]{1,4}|[A-Z]+)(?:-([0-9]{1,4}|[A-Z]+))?)(?:/([0-9]{1,4}))?$');
    if v_parts is null then
      raise exception '% ''%'' is not a value, a range like 1-5, or a step like */5', p_field, v_item
        using errcode = '22023';
    end if;
    v_ends := array[p_min, p_max];
    for i in 1 .. 2 loop
      continue when v_parts[i] is null;
      v_ends[i] := case when v_parts[i] ~ '^[0-9]' then v_parts[i]::int
                        else p_min - 1 + array_position(p_names, v_parts[i]) end;
      if (v_ends[i] between p_min and p_max) is not true then
        raise exception '% % is not from % to %', p_field, v_parts[i], p_min,
          concat(p_max, ', or from ' || p_names[1] || ' to ' || p_names[cardinality(p_names)])
          using errcode = '22023';
      end if;
    end loop;
    if v_parts[1] is not null and v_parts[2] is null and v_parts[3] is null then
      v_ends[2] := v_ends[1];
    elsif v_parts[2] = 'SUN' and v_ends[1] > 0 then
      v_ends[2] := 7;
    end if;
    v_step := coalesce(v_parts[3]::int, 1);
    if v_ends[1] > v_ends[2] then
      raise exception '% range % runs backwards; write it as two ranges', p_field, v_item
        using errcode = '22023';
    elsif v_step not between 1 and p_max - p_min + 1 then
      raise exception '% step % is not from 1 to %; for longer steps use an interval', p_field,
        v_step, p_max - p_min + 1 using errcode = '22023';
    end if;
    v_values := v_values || array(select generate_series(v_ends[1], v_ends[2], v_step));
  end loop;
  return array(select distinct case when p_field = 'weekday' then v % 7 else v end
               from unnest(v_values) v order by 1);
end $$;
revoke all on function escapement.cron_values from public;

create or replace function escapement.cron_weekdays(p_text text) returns smallint[]
language sql immutable
return escapement.cron_values('weekday', p_text, 0, 7, '{SUN,MON,TUE,WED,THU,FRI,SAT}');
revoke all on function escapement.cron_weekdays from public;

-- Raises an error unless Spring's six fields mean the same as r, which was read from the last five.
-- Spring needs both day fields to match, and its weekdays run from Monday (1) to Sunday (7).
create or replace function escapement.require_same_in_spring(p_fields text[], r escapement.recurrence)
returns void
language plpgsql immutable set search_path = escapement, pg_temp as $$
declare
  c_weekdays constant smallint[] := cron_weekdays(replace(
    regexp_replace(replace(p_fields[6], 'SUN', '7'), '\m7-', '0-', 'g'), '*', '1-7'));
  c_any_day constant boolean := r.days[31] = 31;
  v_five text[] := p_fields[2:6];
begin
  if p_fields[1] !~ '^00?$' then
    raise exception 'the first of six fields is the second and must be 0; there is no five-field equivalent, so use an interval'
      using errcode = '22023';
  elsif c_weekdays = r.weekdays and not r.either_day then
    return;
  end if;
  if cardinality(c_weekdays) = 7 then
    v_five[5] := '*';
  elsif c_any_day or starts_with(v_five[3], '*') then
    v_five[3] := case when c_any_day then '*' else v_five[3] end;
    v_five[5] := array_to_string(c_weekdays, ',');
  else
    raise exception 'Spring needs both the day and the weekday to match; there is no five-field equivalent, so check one of them in the handler'
      using errcode = '22023';
  end if;
  raise exception 'Spring reads its day fields differently from cron; the five-field equivalent is ''%''',
    array_to_string(v_five, ' ') using errcode = '22023';
end $$;
revoke all on function escapement.require_same_in_spring from public;

-- A recurrence without its zone, from five fields, Spring's six, or a macro.
create or replace function escapement.parse_cron(p_cron text) returns escapement.recurrence
language plpgsql immutable set search_path = escapement, pg_temp as $$
declare
  c_cron constant text := btrim(regexp_replace(p_cron, '\s+', ' ', 'g'));
  c_upper constant text := upper(c_cron collate "C");
  c_fields constant text[] := string_to_array(case c_upper
    when '@HOURLY' then '0 * * * *'
    when '@DAILY' then '0 0 * * *'
    when '@MIDNIGHT' then '0 0 * * *'
    when '@WEEKLY' then '0 0 * * 0'
    when '@MONTHLY' then '0 0 1 * *'
    when '@YEARLY' then '0 0 1 1 *'
    when '@ANNUALLY' then '0 0 1 1 *'
    else replace(c_upper, '?', '*') end, ' ');
  c_five constant text[] := c_fields[cardinality(c_fields) - 4:];
  r recurrence;
begin
  if octet_length(c_cron) > 1024 then
    raise exception 'it has more than 1024 bytes' using errcode = '22023';
  elsif cardinality(c_fields) not in (5, 6) then
    raise exception 'write five fields (minute, hour, day, month, weekday), or @hourly, @daily, @weekly, @monthly or @yearly'
      using errcode = '22023';
  end if;
  r.cron := c_cron;
  r.minutes := cron_values('minute', c_five[1], 0, 59);
  r.hours := cron_values('hour', c_five[2], 0, 23);
  r.days := cron_values('day', c_five[3], 1, 31);
  r.months := cron_values('month', c_five[4], 1, 12,
    '{JAN,FEB,MAR,APR,MAY,JUN,JUL,AUG,SEP,OCT,NOV,DEC}');
  r.weekdays := cron_weekdays(c_five[5]);
  r.either_day := not starts_with(c_five[3], '*') and not starts_with(c_five[5], '*');
  r.any_hour := starts_with(c_five[2], '*');
  if cardinality(c_fields) = 6 then
    perform require_same_in_spring(c_fields, r);
  end if;
  return r;
end $$;
revoke all on function escapement.parse_cron from public;
