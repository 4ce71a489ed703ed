/** The sample database: a week of generated readings from electricity meters, and the weather. Pure. */
import { MS_PER_DAY, type TimeZone } from '@tdnode/common';
import { quoteName } from './quote.ts';

const HOUR_MS = 3_600_000;
const STEP_MS = 300_000;
const DAYS = 7;
/** Keeps an insert below the smallest `maxSQLLength` that a server can have. */
const ROWS_PER_INSERT = 1000;

/** A meter draws `idle` amperes, and up to `peak` more around its `busyHour`. */
const METERS = [
  { name: 'press', site: 'factory', idle: 22, peak: 26, busyHour: 11 },
  { name: 'oven', site: 'factory', idle: 14, peak: 20, busyHour: 3 },
  { name: 'cooling', site: 'office', idle: 6, peak: 15, busyHour: 15 },
  { name: 'lights', site: 'office', idle: 2, peak: 6, busyHour: 19 },
] as const;

/** One meter was silent for a while, so that the first chart has a gap. */
const OUTAGE = { meter: 'press', fromHoursAgo: 9, toHoursAgo: 7 } as const;

/** The first of `sample`, `sample_2`, … that is not in use. */
export function freeSampleName(dbs: readonly string[]): string {
  let name = 'sample';
  for (let number = 2; dbs.includes(name); number++) name = `sample_${number}`;
  return name;
}

/** The first statement creates the database. It fails for an existing one, which must stay as it is. */
export function sampleSchema(name: string): readonly [string, ...string[]] {
  const db = quoteName(name);
  return [
    `create database ${db} keep 3650 precision 'ms'`,
    `create stable ${db}.meters\n  (ts timestamp, amps double, volts int)\n  tags (site binary(16))`,
    `create table ${db}.weather\n  (ts timestamp, celsius double)`,
    `create view ${db}.loads as\n  select ts, tbname as meter, site,\n    round(amps * volts / 1000, 2) as kw\n  from ${db}.meters`,
  ];
}

/** The multiples of `step` in the week before `now`. */
function timesBefore(now: number, step: number): number[] {
  const count = (DAYS * MS_PER_DAY) / step;
  const first = now - (now % step) - (count - 1) * step;
  return Array.from({ length: count }, (_, i) => first + i * step);
}

/** 1 at the local `peakHour` of each day, and 0 twelve hours later. */
function dailyWave(at: number, zone: TimeZone, peakHour: number): number {
  const days = (at + zone.offsetMs(at) - peakHour * HOUR_MS) / MS_PER_DAY;
  return (1 + Math.cos(2 * Math.PI * days)) / 2;
}

/** Between -1 and 1. Sines of unrelated periods look irregular. */
function noise(at: number, seed: number): number {
  const step = at / STEP_MS + seed * 1000;
  return (Math.sin(step * 1.7) + Math.sin(step * 0.37) + Math.sin(step * 0.009)) / 3;
}

function isSilent(meter: string, hoursAgo: number): boolean {
  return meter === OUTAGE.meter && hoursAgo < OUTAGE.fromHoursAgo && hoursAgo >= OUTAGE.toHoursAgo;
}

function* insertsOf(target: string, rows: readonly string[]): Generator<string> {
  for (let at = 0; at < rows.length; at += ROWS_PER_INSERT)
    yield `insert into ${target} values ${rows.slice(at, at + ROWS_PER_INSERT).join(' ')}`;
}

/** The inserts of the week before `now`. */
export function* sampleInserts(name: string, now: number, zone: TimeZone): Generator<string> {
  const db = quoteName(name);
  for (const [seed, { name: meter, site, idle, peak, busyHour }] of METERS.entries()) {
    const times = timesBefore(now, STEP_MS).filter((at) => !isSilent(meter, (now - at) / HOUR_MS));
    const rows = times.map((at) => {
      const usual = idle + peak * dailyWave(at, zone, busyHour) ** 2;
      const amps = usual * (1 + noise(at, seed) / 16);
      const volts = Math.round(233 - amps / 8);
      return `(${at}, ${amps.toFixed(2)}, ${volts})`;
    });
    yield* insertsOf(`${db}.${meter} using ${db}.meters tags ('${site}')`, rows);
  }
  const weather = timesBefore(now, HOUR_MS).map((at) => {
    const celsius = 14 + 10 * dailyWave(at, zone, 15) + 2 * noise(at, METERS.length);
    return `(${at}, ${celsius.toFixed(1)})`;
  });
  yield* insertsOf(`${db}.weather`, weather);
}

/** First queries, each with its title as a comment. They work in both dialects. */
export function sampleQueries(
  name: string,
  titles: Readonly<Record<'chart' | 'latest' | 'daily', string>>,
): string[] {
  const db = quoteName(name);
  return [
    `-- ${titles.chart}
select _wstart, tbname, avg(amps) as amps from ${db}.meters
where ts >= $from and ts < $to
partition by tbname interval($step)`,
    `-- ${titles.latest}
select tbname, last(ts), last(amps), last(volts) from ${db}.meters
partition by tbname`,
    `-- ${titles.daily}
select _wstart, meter, max(kw) as peak_kw from ${db}.loads
partition by meter interval(1d)`,
  ];
}
