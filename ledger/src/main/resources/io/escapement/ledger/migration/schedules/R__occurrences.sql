-- Finds the occurrences of a recurrence. A search runs forwards (p_step 1) or backwards (-1).
--
-- Local times and instants are both timestamps without a zone here, the instants in UTC, so that
-- nothing depends on the session's zone.

-- An interval whose days have 24 hours in every session's zone.
create or replace function escapement.in_seconds(length interval) returns interval
language sql immutable parallel safe
return make_interval(secs => date_part('epoch', length));

-- The first of the sorted values from "value" on, in the direction of the search; null if there is
-- none.
create or replace function escapement.value_from(sorted smallint[], value int, step int) returns int
language sql immutable parallel safe
return sorted[case when step > 0 then width_bucket((value - 1)::smallint, sorted) + 1
                   else width_bucket(value::smallint, sorted) end];

-- The first matching local minute from p_from on; null if there is none until p_end.
create or replace function escapement.matching_minute(r escapement.recurrence, p_from timestamp,
  p_end date, p_step int) returns timestamp
language plpgsql immutable set search_path = escapement, pg_temp as $$
declare
  c_first_hour constant int := case when p_step > 0 then 0 else 23 end;
  c_first_minute constant int := case when p_step > 0 then 0 else 59 end;
  v_date date := p_from;
  v_hour int := date_part('hour', p_from);
  v_minute int := date_part('minute', p_from);
  v_day int;
  v_days_left int;
  v_weekday int;
  v_by_day boolean;
  v_by_weekday boolean;
begin
  while (p_end - v_date) * p_step >= 0 loop
    if date_part('month', v_date) <> all(r.months) then
      -- To the month's last day in the direction of the search.
      v_date := date_trunc('month', v_date::timestamp)
        + case when p_step > 0 then interval '1 month -1 day' else interval '0' end;
    else
      v_day := date_part('day', v_date);
      v_days_left := (v_date - v_day + 1 + interval '1 month -1 day')::date - v_date;
      v_weekday := date_part('dow', v_date);
      -- R__cron.sql explains the numbers. For nW, Friday replaces Saturday and Monday replaces
      -- Sunday. At the edge of a month, each replaces the other weekend day too.
      v_by_day := v_day = any(r.days) or 32 + v_days_left = any(r.days)
        or v_weekday between 1 and 5 and r.days && array[100 + v_day,
          case when v_weekday = 5 then 101 + v_day when v_weekday = 1 then 99 + v_day end,
          case when v_weekday = 1 and v_day = 3 then 101 end,
          case when v_days_left = 0 or v_weekday = 5 and v_days_left <= 2 then 132 end]::smallint[];
      v_by_weekday := v_weekday = any(r.weekdays) or (v_day + 6) / 7 * 10 + v_weekday = any(r.weekdays)
        or v_days_left < 7 and 60 + v_weekday = any(r.weekdays);
      if v_by_day and v_by_weekday or r.either_day and (v_by_day or v_by_weekday) then
        v_minute := case when v_hour = any(r.hours) then value_from(r.minutes, v_minute, p_step) end;
        if v_minute is null then
          v_hour := value_from(r.hours, v_hour + p_step, p_step);
          v_minute := value_from(r.minutes, c_first_minute, p_step);
        end if;
        if v_hour is not null then
          return v_date + make_time(v_hour, v_minute, 0);
        end if;
      end if;
    end if;
    v_date := v_date + p_step;
    v_hour := c_first_hour;
    v_minute := c_first_minute;
  end loop;
  return null;
end $$;

-- How far a zone is ahead of UTC at an instant.
create or replace function escapement.zone_offset(zone text, instant timestamp) returns interval
language sql stable parallel safe
return (instant at time zone 'UTC' at time zone zone) - instant;

-- The first occurrence of a cron expression after p_from, or the last one up to and including it.
--
-- PostgreSQL would read a repeated local time as the second one. So each matching local time is
-- tried with the offsets of the day before and the day after. Where they differ, local times and
-- instants are not in the same order, so the search continues until no nearer instant can follow.
create or replace function escapement.cron_occurrence(r escapement.recurrence, p_from timestamptz,
  p_step int) returns timestamptz
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  c_from constant timestamp := p_from at time zone 'UTC';
  -- 29 February falls on a given weekday at least once in 40 years.
  c_end constant date := c_from + p_step * interval '41 years';
  v_before interval := zone_offset(r.zone, c_from - interval '1 day');
  v_after interval := zone_offset(r.zone, c_from + interval '1 day');
  v_local timestamp := c_from
    + case when p_step > 0 then least(v_before, v_after) + interval '1 minute'
           else greatest(v_before, v_after) end;
  v_is_before boolean;
  v_is_after boolean;
  v_instant timestamp;
  v_best timestamp;
begin
  loop
    v_local := matching_minute(r, v_local, c_end, p_step);
    exit when v_local is null;
    v_before := zone_offset(r.zone, v_local - interval '1 day');
    v_after := zone_offset(r.zone, v_local + interval '1 day');
    -- A repeated time has both offsets, and a missing one neither.
    v_is_before := zone_offset(r.zone, v_local - v_before) = v_before;
    v_is_after := zone_offset(r.zone, v_local - v_after) = v_after;
    foreach v_instant in array array[
      case when v_is_before or not v_is_after and not r.any_hour then v_local - v_before end,
      case when v_is_after and (r.any_hour or not v_is_before) then v_local - v_after end]
    loop
      if p_step > 0 and v_instant > c_from then
        v_best := least(v_best, v_instant);
      elsif p_step < 0 and v_instant <= c_from then
        v_best := greatest(v_best, v_instant);
      end if;
    end loop;
    exit when p_step > 0 and v_local - greatest(v_before, v_after) >= v_best
      or p_step < 0 and v_local - least(v_before, v_after) <= v_best;
    v_local := v_local + p_step * interval '1 minute';
  end loop;
  return v_best at time zone 'UTC';
end $$;

-- The first occurrence after p_from, or the last one up to and including it; null if there is none.
create or replace function escapement.find_occurrence(r escapement.recurrence, p_from timestamptz,
  p_step int) returns timestamptz
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  c_every constant numeric := extract(epoch from r.every);
  c_anchor constant numeric := extract(epoch from r.anchor);
begin
  if r.cron is not null then
    return cron_occurrence(r, p_from, p_step);
  elsif p_from < r.anchor then
    return case when p_step > 0 then r.anchor end;
  end if;
  return to_timestamp(c_anchor
    + c_every * (div(extract(epoch from p_from) - c_anchor, c_every) + greatest(p_step, 0)));
end $$;

-- Whether two recurrences differ only in how they are written.
create or replace function escapement.same_times(a escapement.recurrence, b escapement.recurrence)
returns boolean
language sql stable
return to_jsonb(a) - 'cron' = to_jsonb(b) - 'cron' or coalesce((a).every = (b).every
  and extract(epoch from (a).anchor - (b).anchor) % extract(epoch from (a).every) = 0, false);

-- Raises an error unless a zone is UTC or a name of the zone database. PostgreSQL also accepts
-- abbreviations, which have no daylight saving time, and POSIX offsets, which count westwards.
create or replace function escapement.require_zone(p_zone text) returns void
language plpgsql stable set search_path = escapement, pg_temp as $$
declare
  c_fault constant text := case
    when p_zone ~ '[0-9]' then 'an offset is not allowed, because PostgreSQL reads UTC+2 as two hours behind UTC'
    when p_zone !~* '^(UTC|(?!posix/|right/)[a-z]+(/[a-z_-]+)+)$'
      then 'not of the form Area/City; abbreviations are not allowed' end;
begin
  perform raise_fault(null, c_fault);
  perform now() at time zone p_zone; -- pg_timezone_names would read every zone's file
exception when invalid_parameter_value then
  raise exception 'zone %: %; use UTC or a name like Europe/Berlin', to_json(cut(p_zone, 255)),
    coalesce(c_fault, 'PostgreSQL does not know it') using errcode = '22023';
end $$;

create or replace function escapement.require_plain_time(p_name text, p_time timestamptz) returns void
language sql stable set search_path = escapement, pg_temp as $$
  select raise_fault(p_name || ' ' || p_time, 'must be from the year 1970 to 3000')
  where p_time not between '1970-01-01Z' and '3000-01-01Z';
$$;

-- Checks a cron expression and its zone, or an interval and its anchor. The default zone is UTC,
-- and the default anchor is the beginning of 1970. Occurrences are whole seconds, like their ids.
create or replace function escapement.recurrence_of(p_cron text, p_zone text, p_every interval,
  p_anchor timestamptz) returns escapement.recurrence
language plpgsql stable set search_path = escapement, pg_temp set intervalstyle = 'postgres' as $$
declare
  c_zone constant text := regexp_replace(coalesce(p_zone, 'UTC'), '^(GMT|Z)$', 'UTC', 'i');
  v_fault text;
  v_warning text;
  r recurrence;
begin
  perform raise_fault(null, 'give either a cron expression or an interval') where num_nulls(p_cron, p_every) <> 1;
  if p_every is not null then
    perform raise_fault(concat('interval ', p_every), case
      when date_trunc('month', p_every) <> '0'
        then 'months and years differ in length; use a cron expression'
      when p_every not between '1 second' and '3660 days' then 'must be from 1 second to 3660 days'
      when extract(epoch from p_every) % 1 <> 0 then 'must be whole seconds'
      when c_zone <> 'UTC' then format(
        'an interval has no zone; leave out %s, or use a cron expression', to_json(cut(c_zone, 255)))
    end);
    perform require_plain_time('anchor', p_anchor);
    r.every := p_every;
    r.anchor := date_trunc('second', coalesce(p_anchor, 'epoch'), 'UTC');
    return r;
  end if;

  perform require_zone(c_zone);
  begin
    r := parse_cron(p_cron);
    r.zone := c_zone;
    v_fault := case
      when p_anchor is not null then 'only an interval has an anchor; leave it out'
      when find_occurrence(r, now(), 1) is null
        then 'there is no such date; for the last day of a month write L'
    end;
  exception when invalid_parameter_value then
    v_fault := sqlerrm;
  end;
  perform raise_fault(concat('cron ', to_json(cut(p_cron, 255))), v_fault);
  v_warning := case when r.cron !~ ' [*?]$' then internal_cron_warning(r.cron) end; -- all are about weekdays
  if v_warning is not null then
    raise warning '%', v_warning;
  end if;
  return r;
end $$;

-- The next p_count occurrences (default: 5) that a schedule would have after p_after (default: now).
create or replace function escapement.preview_schedule(p_cron text default null,
  p_zone text default null, p_every interval default null, p_anchor timestamptz default null,
  p_after timestamptz default null, p_count int default null) returns setof timestamptz
language plpgsql security definer set search_path = escapement, pg_temp as $$
declare
  c_recurrence constant recurrence := recurrence_of(p_cron, p_zone, p_every, p_anchor);
  v_at timestamptz := coalesce(p_after, schedule_clock());
begin
  perform require_plain_time('after', p_after);
  perform raise_fault('count ' || p_count, 'must be from 1 to 1000') where p_count not between 1 and 1000;
  for i in 1 .. coalesce(p_count, 5) loop
    v_at := find_occurrence(c_recurrence, v_at, 1);
    exit when v_at is null;
    return next v_at;
  end loop;
end $$;
grant execute on function escapement.preview_schedule
  to escapement_app, escapement_dispatcher, escapement_operator, escapement_reader;
