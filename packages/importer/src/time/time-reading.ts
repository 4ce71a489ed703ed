/**
 * Decides how a column of times is read: the order of its dates, the unit of its numbers, periods,
 * and the zone. An option counts first, then the header, then the values. If that leaves two
 * readings, the error names the option that settles it.
 */
import {
  MS_PER_DAY,
  formatTimestamp,
  localToUtcMs,
  type Precision,
  type TimeZone,
} from '@tdnode/common';
import { ImportError, shown, type Example } from '../import-error.ts';
import type { ImportOptions, TimeUnit } from '../options.ts';
import type { ColumnProfile } from '../values/column-profile.ts';
import { parseDate, type DateOrder } from '../values/dates.ts';
import type { TimePattern } from '../values/time-pattern.ts';
import {
  hasUnlabelledZone,
  hasWindowsZone,
  mentionsZone,
  orderInHeading,
  zoneInHeading,
  zoneInTitle,
  type StatedZone,
} from './header-hints.ts';

/** What a file shows about one column. */
export interface ColumnEvidence {
  readonly name: string;
  readonly profile: ColumnProfile;
  /** If the time is spread over several columns, the profile of the first rows' joined fields. */
  readonly joined?: ColumnProfile | undefined;
  /** With a pattern, `profile` is that of the times that it gives for the first rows. */
  readonly pattern?: TimePattern | undefined;
  /** Its headings and units. */
  readonly labels?: readonly string[];
}

/** What the decisions for all columns of a file share. */
export interface TimeContext {
  readonly options: ImportOptions;
  readonly precision: Precision;
  /** The session's zone; undefined leaves local times to the server. */
  readonly zone: TimeZone | undefined;
  /** The time of `now`; undefined leaves that to the server. */
  readonly nowMs?: number;
  /** The lines above the data, apart from the header. */
  readonly titles?: readonly string[];
  /** Some column of local times names no zone, so the option `timezone` is meant for that one. */
  readonly hasUnlabelledTimes?: boolean;
  readonly countsFrom1904?: boolean | undefined;
  /** Receives the assumptions that the user should know of. */
  readonly notes: string[];
}

/** How a column of times is read. */
export interface TimeReading {
  /** If there is one, it decides instead of `orders` and `unit`. */
  readonly pattern: TimePattern | undefined;
  /** Excel's day numbers are those of a workbook with that date system. */
  readonly countsFrom1904: boolean;
  /** The orders that are still possible. */
  readonly orders: readonly DateOrder[];
  /** What numbers mean; `date` is 20240131. */
  readonly unit: TimeUnit | 'date';
  /** `05:00-06:00` is a period, of which the start is stored. */
  readonly hasPeriods: boolean;
  /** Midnight stands for the start of a day, even where clocks change at that time. */
  readonly isDaily: boolean;
  /** The zone of values without an offset. */
  readonly zone: TimeZone | undefined;
  readonly zoneSource: 'option' | 'header' | 'session';
}

/** The formats of times, as messages name them. */
export const FORMAT_NAMES = {
  dmy: 'day-month-year',
  mdy: 'month-day-year',
  ymd: 'year-month-day',
  date: 'dates such as 20240131',
  s: 'seconds since 1970',
  ms: 'milliseconds since 1970',
  us: 'microseconds since 1970',
  ns: 'nanoseconds since 1970',
  excel: "Excel's day numbers",
  pattern: 'a pattern',
  now: "the server's time",
};

/** Throws ImportError if the column is ambiguous. */
export function timeReadingOf(column: ColumnEvidence, context: TimeContext): TimeReading {
  const { profile, joined } = column;
  const unit = unitOf(column, context);
  const hasPeriods = arePeriods(column, context.options);
  const isLocal =
    (joined ?? profile).hasLocalTime || hasPeriods || unit === 'date' || unit === 'excel';
  const orders = ordersOf(column, context.options);
  return {
    pattern: column.pattern,
    countsFrom1904: context.countsFrom1904 ?? false,
    orders,
    unit,
    hasPeriods,
    isDaily: unit === 'excel' ? profile.decimalDigits === 0 : (joined ?? profile).isDay,
    ...zoneOf(column, isLocal, orders[0]!, context),
  };
}

/** Why a date such as `01/02/2024` is refused. */
export function ambiguousDateReason(text: string, orders: readonly DateOrder[]): string {
  const choices = orders.map((order) => `date_order='${order}'`).join(' or ');
  const parts = orders.includes('ymd') ? 'day, month and year' : 'day and month';
  return `the order of ${parts} in ${shown(text)} is ambiguous: set ${choices}`;
}

/** The offset of a zone at an instant, such as `+01:00`. */
export function offsetText(zone: TimeZone, epochMs: number): string {
  return formatTimestamp(epochMs, 'ms', zone, 'rfc3339').replace('Z', '+00:00').slice(-6);
}

function errorAt({ line }: Example, name: string, reason: string): ImportError {
  return new ImportError(`line ${line}, column ${name}: ${reason}`);
}

function ordersOf(
  { name, profile, joined, labels = [] }: ColumnEvidence,
  options: ImportOptions,
): readonly DateOrder[] {
  if (options.date_order !== undefined) return [options.date_order];
  const byDate = profile.dateOrder.orders(orderInHeading(labels.join(' ')));
  const byClock = joined?.dateOrder.orders().filter((order) => byDate.includes(order)) ?? [];
  const orders = byClock.length > 0 ? byClock : byDate;
  const example = profile.dateOrder.disagreement(orders);
  if (example === undefined) return orders;
  throw errorAt(example, name, ambiguousDateReason(example.text, orders));
}

function unitOf(
  { name, profile }: ColumnEvidence,
  { options, precision, notes }: TimeContext,
): TimeReading['unit'] {
  if (options.time_unit !== undefined) return options.time_unit;
  const unit = profile.isCompactDate ? 'date' : (profile.epochUnit ?? precision);
  const reading = `column ${name}: numbers are read as ${FORMAT_NAMES[unit]}`;
  if (unit !== precision) notes.push(`${reading}; time_unit overrides this`);
  else if (profile.integers > 0 && profile.maxBytes < 10)
    notes.push(
      `${reading}, which puts them in January 1970; time_unit overrides this, such as 's' or 'excel'`,
    );
  return unit;
}

function arePeriods({ name, profile, joined }: ColumnEvidence, options: ImportOptions): boolean {
  const { example, lead } = (joined ?? profile).periods;
  if (options.periods !== undefined) return options.periods;
  if (example === undefined || lead !== 0) return lead > 0;
  throw errorAt(
    example,
    name,
    `${shown(example.text)} is ambiguous: set periods='yes' if it is a period, or periods='no' if it ends in a UTC offset`,
  );
}

function zoneOf(
  { name, profile, labels = [] }: ColumnEvidence,
  isLocal: boolean,
  order: DateOrder,
  { options, zone, titles = [], hasUnlabelledTimes = false, notes }: TimeContext,
): Pick<TimeReading, 'zone' | 'zoneSource'> {
  const own = labels.map(zoneInHeading).find((found) => found !== undefined);
  const stated = own ?? titles.map(zoneInTitle).find((found) => found !== undefined);
  const given = hasUnlabelledTimes && own?.zone !== undefined ? undefined : options.timezone;
  if (given !== undefined) {
    if (isLocal) notes.push(...signNotes(given).filter((note) => !notes.includes(note)));
    if (isLocal && stated?.zone !== undefined && stated.zone.name !== given.name)
      notes.push(
        `column ${name}: timezone='${given.name}' overrides the zone in ${shown(stated.text)}`,
      );
    return { zone: given, zoneSource: 'option' };
  }
  if (stated?.zone !== undefined) {
    // If the session's zone agrees with the stated offset at the first row, it is used instead,
    // because it also knows when clocks change.
    if (stated.isInitialOffset === true && beginAlike(zone, stated.zone, profile, order))
      return { zone, zoneSource: 'session' };
    return { zone: stated.zone, zoneSource: 'header' };
  }
  if (stated !== undefined && isLocal) {
    if (zone === undefined || !mayMean(stated, zone, profile.lastLocalMs))
      throw new ImportError(
        `column ${name}: the time zone in ${shown(stated.text)} is ambiguous: set timezone to a name such as 'Europe/Berlin', or to an offset such as '+01:00' if the clock has no summer time`,
      );
    notes.push(
      `column ${name}: the zone in ${shown(stated.text)} is taken to be ${zone.name}; timezone overrides this`,
    );
  }
  if (stated === undefined && isLocal) notes.push(...unusedZoneNotes(name, labels, titles));
  return { zone, zoneSource: 'session' };
}

/** Whether two zones read the first time of a column as the same instant. */
function beginAlike(
  session: TimeZone | undefined,
  stated: TimeZone,
  { firstDateText }: ColumnProfile,
  order: DateOrder,
): boolean {
  const first = parseDate(firstDateText?.text ?? '', order);
  if (session === undefined || first === undefined) return false;
  return localToUtcMs(session, first.localMs) === localToUtcMs(stated, first.localMs);
}

function unusedZoneNotes(
  name: string,
  labels: readonly string[],
  titles: readonly string[],
): string[] {
  const unknown = titles.find(mentionsZone) ?? labels.find(hasWindowsZone);
  if (unknown !== undefined)
    return [`column ${name}: the zone in ${shown(unknown)} is not recognized; timezone sets it`];
  const unlabelled = titles.find(hasUnlabelledZone);
  if (unlabelled === undefined) return [];
  return [
    `column ${name}: ${shown(unlabelled)} may name a zone, which is not applied; timezone sets it`,
  ];
}

/**
 * Whether the header's ambiguous zone may mean `zone`, judging by its winter offset. UTC never
 * qualifies, since it is merely the default of many hosts.
 */
function mayMean({ hours = [] }: StatedZone, zone: TimeZone, nearMs: number): boolean {
  const offsets = [0, 91, 182, 273].map((days) => zone.offsetMs(nearMs + days * MS_PER_DAY));
  return offsets.some((ms) => ms !== 0) && hours.includes(Math.min(...offsets) / 3_600_000);
}

function signNotes(zone: TimeZone): string[] {
  if (!/[a-z][+-]\d/i.test(zone.name) || zone.offsetMs(0) === 0) return [];
  const offset = offsetText(zone, 0).slice(1);
  const [side, other, sign] = zone.offsetMs(0) > 0 ? ['east', 'west', '-'] : ['west', 'east', '+'];
  return [
    `timezone='${zone.name}' has the POSIX sign and is ${offset} ${side} of UTC; for ${other}, set timezone='${sign}${offset}'`,
  ];
}
