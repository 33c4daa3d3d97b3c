-- Reads cron expressions: five fields as crontab does, six as Spring does. Errors have the code 22023;
-- recurrence_of() adds the expression to them.
--
-- Days that depend on the month are stored as numbers too:
--   days      32 + n is L-n, 100 + n is nW, and 132 is LW
--   weekdays  10 * n + d is d#n, and 60 + d is dL

-- The sorted values of one field, in upper case. p_names are the names of the values from p_min on.
create or replace function escapement.cron_values(p_field text, p_text text, p_min int, p_max int,
  p_names text[] default '{}') returns smallint[]
language plpgsql immutable set search_path = escapement, pg_temp as $$
declare
  c_cycle constant int := case p_field when 'weekday' then 7 else p_max - p_min + 1 end;
  v_item text;
  v_parts text[]; -- first value, last value, step
  v_ends int[];
  v_step int;
  v_values int[] := '{}';
begin
  foreach v_item in array string_to_array(coalesce(p_text, ''), ',') loop
    -- Up to 27: Spring and Quartz differ where such a day may lie outside its month.
    if p_field = 'day' and v_item ~ '^(LW?|L-(1?[1-9]|10|2[0-7])|(1?[1-9]|10|2[0-7])W)$' then
      v_values := v_values || coalesce(substring(v_item from '\d+')::int, 0)
        + 32 * (v_item ~ 'L')::int + 100 * (v_item ~ 'W')::int;
      continue;
    elsif p_field = 'weekday' and v_item ~ '^([0-9]|[A-KM-Z]+)(L|#[1-5])$' then
      v_values := v_values || 10 * replace(right(v_item, 1), 'L', '6')::int
        + (cron_values(p_field, substring(v_item from '[^L#]+'), p_min, p_max, p_names))[1];
      continue;
    end if;
    v_parts := regexp_match(v_item, '^(?!L)(?:\*|([0-9]{1,4}|[A-Z]+)(?:-([0-9]{1,4}|[A-Z]+))?)(?:/([0-9]{1,4}))?$');
    if v_parts is null then
      raise exception '% ''%'' is not a value, a range like 1-5, or a step like */5%', p_field, v_item,
        case p_field when 'day' then '; nor L, L-1 to L-27, 1W to 27W, or LW'
          when 'weekday' then '; nor like MON#1 or FRIL' else '' end using errcode = '22023';
    end if;
    v_ends := array[p_min, p_max];
    for i in 1 .. 2 loop
      continue when v_parts[i] is null;
      v_ends[i] := case when v_parts[i] ~ '^[0-9]' then v_parts[i]::int else (
        select p_min - 1 + ord from unnest(p_names) with ordinality n(name, ord)
        where length(v_parts[i]) >= 3 and starts_with(name, v_parts[i])) end;
      if (v_ends[i] between p_min and p_max) is not true then
        raise exception '% % is not from % to %', p_field, v_parts[i], p_min, concat(p_max,
          ', or from ' || left(p_names[1], 3) || ' to ' || left(p_names[c_cycle], 3)) using errcode = '22023';
      end if;
    end loop;
    if v_item = v_parts[1] then
      v_ends[2] := v_ends[1];
    elsif v_ends[1] > v_ends[2] then
      v_ends[2] := v_ends[2] + c_cycle;
    end if;
    v_step := coalesce(v_parts[3]::int, 1);
    if v_step not between 1 and p_max - p_min + 1 then
      raise exception '% step % is not from 1 to %; for longer steps use an interval', p_field,
        v_step, p_max - p_min + 1 using errcode = '22023';
    end if;
    v_values := v_values || array(
      select p_min + (v - p_min) % c_cycle from generate_series(v_ends[1], v_ends[2], v_step) v);
  end loop;
  return array(select distinct unnest(v_values) order by 1);
end $$;

create or replace function escapement.weekday_names() returns text[]
language sql immutable
return '{SUNDAY,MONDAY,TUESDAY,WEDNESDAY,THURSDAY,FRIDAY,SATURDAY}'::text[];

-- Converts the five fields from minute to weekday from the syntax of Quartz and EventBridge. Their
-- weekdays run from Sunday (1) to Saturday (7 or L).
create or replace function escapement.cron_from_quartz(p_five text[]) returns text
language plpgsql immutable set search_path = escapement, pg_temp as $$
begin
  p_five[5] := regexp_replace(regexp_replace(p_five[5], '^L$', '7'), '(^|,)(\w+)/', '\1\2-7/', 'g');
  for d in 1 .. 7 loop
    p_five[5] := regexp_replace(p_five[5], '(?<![#/])\m0*' || d, left((weekday_names())[d], 3), 'g');
  end loop;
  return replace(array_to_string(p_five, ' '), '?', '*');
end $$;

-- If an expression has neither crontab's nor Spring's syntax, says what to write instead; otherwise
-- null. f has its fields.
create or replace function escapement.cron_dialect_fault(p_cron text, f text[]) returns text
language plpgsql stable set search_path = escapement, pg_temp as $$
begin
  return case
    when octet_length(p_cron) > 1024 then 'it has more than 1024 bytes'
    when p_cron ~* '^(CRON_)?TZ=\S+ ' then
      regexp_replace(p_cron, '^\w+=(\S+) (.*)', 'write ''\2'', and give \1 as the zone')
    when p_cron ~* '^(@every |rate\()' then
      format('use the interval %L instead', substring(p_cron from '[ (]([^)]*)'))
    when cardinality(f) not in (5, 6, 7) or p_cron ~ ' [.~]?/' or f[7] !~ '^[0-9*]' then
      'write five fields (minute, hour, day, month, weekday) without a command, or @hourly, @daily,'
      ' @weekly, @monthly or @yearly'
    when cardinality(f) = 5 then null
    when cardinality(f) = 6 and ('?' in (f[3], f[5]) or f[6] ~ '^\d{4}' or p_cron ~* '^cron\(') then
      format('this is the form of EventBridge; write %L%s', cron_from_quartz(f[1:5]),
        case when f[6] <> '*' then ', and check the year in the handler' end)
    when p_cron ~ '^[*0]/\d+( [*?])+$' then
      format('use the interval ''%s seconds'' instead', substr(f[1], 3))
    when f[1] !~ '^00?$' then 'the first field is the second and must be 0; for seconds use an interval'
    -- Spring has no year, no weekday L, and no range that wraps around.
    when cardinality(f) = 7 or f[6] = 'L'
         or f[4] = '?' and f[6] ~ '^[1-6]-[1-6]$' and left(f[6], 1) > right(f[6], 1) then
      format('this is the form of Quartz; write %L%s', cron_from_quartz(f[2:6]),
        case when f[7] <> '*' then ', and check the year in the handler' end)
  end;
end $$;

-- A recurrence without its zone, from five fields, Spring's six, or a macro.
create or replace function escapement.parse_cron(p_cron text) returns escapement.recurrence
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  c_cron constant text := btrim(regexp_replace(p_cron, '\s+', ' ', 'g'));
  c_upper constant text := upper(c_cron collate "C");
  c_fields constant text[] := string_to_array(case
    when c_upper = '@HOURLY' then '0 * * * *'
    when c_upper in ('@DAILY', '@MIDNIGHT') then '0 0 * * *'
    when c_upper = '@WEEKLY' then '0 0 * * 0'
    when c_upper = '@MONTHLY' then '0 0 1 * *'
    when c_upper in ('@YEARLY', '@ANNUALLY') then '0 0 1 1 *'
    else regexp_replace(c_upper, '^CRON\(((\S+ ){5}\S+)\)$', '\1') end, ' ');
  v_five text[] := array(select replace(unnest(c_fields[cardinality(c_fields) - 4:]), '?', '*'));
  r recurrence;
begin
  perform raise_fault(null, cron_dialect_fault(c_cron, c_fields));
  r.either_day := cardinality(c_fields) = 5 and v_five[3] !~ '^\*' and v_five[5] !~ '^\*';
  if cardinality(c_fields) = 6 then
    -- Spring's weekdays run from Monday (1) to Sunday (7), which matters for steps.
    v_five[5] := replace(regexp_replace(v_five[5], 'SUN(DAY)?', '7', 'g'), '*', '1-7');
  end if;
  r.cron := c_cron;
  r.minutes := cron_values('minute', v_five[1], 0, 59);
  r.hours := cron_values('hour', v_five[2], 0, 23);
  r.days := cron_values('day', v_five[3], 1, 31);
  r.months := cron_values('month', v_five[4], 1, 12,
    '{JANUARY,FEBRUARY,MARCH,APRIL,MAY,JUNE,JULY,AUGUST,SEPTEMBER,OCTOBER,NOVEMBER,DECEMBER}');
  r.weekdays := cron_values('weekday', v_five[5], 0, 7, weekday_names());
  r.any_hour := starts_with(v_five[2], '*');
  return r;
end $$;

-- Says when a cron expression fires, if it means something else in another system; otherwise null.
create or replace function escapement.internal_cron_warning(p_cron text) returns text
language plpgsql stable security definer set search_path = escapement, pg_temp as $$
declare
  r constant recurrence := parse_cron(p_cron);
  c_fields constant text[] := string_to_array(upper(r.cron collate "C"), ' ');
  f constant text[] := c_fields[cardinality(c_fields) - 4:];
  v_elsewhere text;
begin
  if f[5] is null then
    return null; -- a macro, or no expression
  elsif cardinality(c_fields) = 6 and f[3] = '?' and f[5] !~ '0'
     and (parse_cron(cron_from_quartz(f))).weekdays <> r.weekdays then
    v_elsewhere := format('if it comes from Quartz, write %L', cron_from_quartz(f));
  elsif f[3] !~ '^[*?](/1)?$' and f[5] !~ '^[*?](/1)?$' and not r.either_day then
    v_elsewhere := 'in other systems, either day field may match';
  elsif f[5] ~ '/' and r.weekdays <> cron_values('weekday',
      regexp_replace(replace(f[5], '?', '*'), '(^|,)(\w+)/', '\1\2-6/', 'g'), 0, 7, weekday_names()) then
    v_elsewhere := 'other systems count this step differently, so list the weekdays';
  else
    return null;
  end if;
  return format('cron %s fires at %s on %s%s%s; %s', to_json(r.cron),
    case when f[1] || f[2] ~ '^\d+$' then left(make_time(r.hours[1], r.minutes[1], 0)::text, 5)
         else format('minute %s of hour %s', f[1], f[2]) end,
    (select string_agg(concat('the ' || ('{first,second,third,fourth,fifth,last}'::text[])[d / 10] || ' ',
       initcap((weekday_names())[d % 10 + 1] collate "C")), ', ' order by d) from unnest(r.weekdays) d),
    case when r.either_day then ' and on day ' || f[3] when f[3] !~ '^[*?]$' then ' if it is day ' || f[3] end,
    ' in month ' || nullif(f[4], '*'), v_elsewhere);
end $$;
grant execute on function escapement.internal_cron_warning to escapement_reader;
