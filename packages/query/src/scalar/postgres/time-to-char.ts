/** PostgreSQL's `to_char` of timestamps and intervals. */
import {
  DAYS,
  MONTHS,
  civilDay,
  civilFromDays,
  civilMonth,
  civilYear,
  MS_PER_DAY,
  type Vector,
} from '@tdnode/common';
import {
  dayOfWeek,
  dayOfYear,
  daysSinceMonday,
  ISO_WEEKS,
  weekOfYear,
  yearOf,
} from '../calendar.ts';
import { instantsOf, ticksPerMs } from '../instants.ts';
import { badArgument, literalOf, literalText } from '../literals.ts';
import type { Argument, Evaluation, ScalarFunction } from '../scalar-function.ts';
import { TextBuilder } from '../text-builder.ts';
import { formatShape, formatTrend } from '../to-char.ts';
import { formatTokens, ordinalSuffix } from './format-tokens.ts';
import { Interval, US_PER_HOUR, US_PER_MINUTE, US_PER_SECOND } from '../../types/interval.ts';
import { total } from './row-functions.ts';

export type TimeKind = 'timestamp' | 'timestamptz' | 'interval';

/** No pattern prints more bytes than this for each of its characters. */
export const MAX_GROWTH = 9;

/** The value of one row; reused for all rows. */
interface Parts {
  year: number;
  month: number;
  day: number;
  micros: number;
  /** Only of timestamps: the day from 1970, and the zone's offset. */
  epochDay: number;
  offsetMinutes: number;
}

type Printer = (builder: TextBuilder, parts: Parts) => void;
type Field = (parts: Parts) => number;
type NumberPatterns = Readonly<Record<string, readonly [digits: number, field: Field]>>;

const JULIAN_DAY_OF_1970 = 2_440_588;
const hour: Field = ({ micros }) => Math.trunc(micros / US_PER_HOUR);
const seconds: Field = ({ micros }) => Math.trunc(micros / US_PER_SECOND);
const isoWeek: Field = ({ epochDay }) => weekOfYear(epochDay, ISO_WEEKS);
const isoDay: Field = ({ epochDay }) => daysSinceMonday(epochDay) + 1;
const isoYear: Field = ({ epochDay }) => eraYear(yearOf(epochDay - daysSinceMonday(epochDay) + 3));
const isBeforeChrist: Field = ({ epochDay }) => Number(yearOf(epochDay) <= 0);
const isAfternoon: Field = (parts) => Number(hour(parts) % 24 >= 12);

/** The year before 1 AD is 1 BC. */
function eraYear(year: number): number {
  return year > 0 ? year : 1 - year;
}

function fraction(digits: number): NumberPatterns[string] {
  const unit = US_PER_SECOND / 10 ** digits;
  return [
    digits,
    ({ micros }) =>
      Math.trunc((micros - Math.trunc(micros / US_PER_SECOND) * US_PER_SECOND) / unit),
  ];
}

/** The numbers that an interval has too. */
const NUMBERS: NumberPatterns = {
  YYYY: [4, ({ year }) => year],
  YYY: [3, ({ year }) => year % 1000],
  YY: [2, ({ year }) => year % 100],
  Y: [1, ({ year }) => year % 10],
  MM: [2, ({ month }) => month],
  DD: [2, ({ day }) => day],
  HH24: [2, hour],
  HH12: [2, (parts) => hour(parts) % 12 || 12],
  HH: [2, (parts) => hour(parts) % 12 || 12],
  MI: [2, ({ micros }) => Math.trunc(micros / US_PER_MINUTE) % 60],
  SS: [2, (parts) => seconds(parts) % 60],
  SSSS: [1, seconds],
  SSSSS: [1, seconds],
};

/** `FM` does not shorten these. */
const FRACTIONS: NumberPatterns = {
  MS: fraction(3),
  US: fraction(6),
  ...Object.fromEntries([1, 2, 3, 4, 5, 6].map((digits) => [`FF${digits}`, fraction(digits)])),
};

const CALENDAR_NUMBERS: NumberPatterns = {
  CC: [2, (parts) => Math.ceil(parts.year / 100) * (1 - 2 * isBeforeChrist(parts))],
  Q: [1, ({ month }) => Math.ceil(month / 3)],
  W: [1, ({ day }) => Math.ceil(day / 7)],
  WW: [2, ({ epochDay }) => Math.ceil(dayOfYear(epochDay) / 7)],
  DDD: [3, ({ epochDay }) => dayOfYear(epochDay)],
  D: [1, ({ epochDay }) => dayOfWeek(epochDay) + 1],
  J: [1, ({ epochDay }) => epochDay + JULIAN_DAY_OF_1970],
  IYYY: [4, isoYear],
  IYY: [3, (parts) => isoYear(parts) % 1000],
  IY: [2, (parts) => isoYear(parts) % 100],
  I: [1, (parts) => isoYear(parts) % 10],
  IW: [2, isoWeek],
  ID: [1, isoDay],
  IDDD: [3, (parts) => (isoWeek(parts) - 1) * 7 + isoDay(parts)],
};

/** The names are cut or padded to the width. The field is the index of a name. */
const NAMES: Readonly<Record<string, readonly [names: string, width: number, field: Field]>> = {
  MONTH: [MONTHS, 9, ({ month }) => month - 1],
  MON: [MONTHS, 3, ({ month }) => month - 1],
  RM: ['I II III IV V VI VII VIII IX X XI XII', 4, ({ month }) => month - 1],
  DAY: [DAYS, 9, ({ epochDay }) => dayOfWeek(epochDay)],
  DY: [DAYS, 3, ({ epochDay }) => dayOfWeek(epochDay)],
  AM: ['AM PM', 2, isAfternoon],
  PM: ['AM PM', 2, isAfternoon],
  'A.M.': ['A.M. P.M.', 4, isAfternoon],
  'P.M.': ['A.M. P.M.', 4, isAfternoon],
  AD: ['AD BC', 2, isBeforeChrist],
  BC: ['AD BC', 2, isBeforeChrist],
  'A.D.': ['A.D. B.C.', 4, isBeforeChrist],
  'B.C.': ['A.D. B.C.', 4, isBeforeChrist],
};

const SPELLINGS = Object.keys({ ...NUMBERS, ...FRACTIONS, ...CALENDAR_NUMBERS, ...NAMES })
  .concat('TZH', 'TZM', 'TZ', 'OF', 'FX', 'Y,YYY')
  .flatMap((name) => [name, name.toLowerCase()])
  .concat('Month', 'Mon', 'Day', 'Dy')
  .sort((a, b) => b.length - a.length)
  .join('|')
  .replaceAll('.', '\\.');
// Backtracking: there are only literal alternatives.
const PATTERNS = new RegExp(`(FM|fm|TM|tm)?(${SPELLINGS})(TH|th|SP)?|FM|fm|TM|tm`, 'y');

/** Throws TaosError for a pattern that this kind of value does not have. */
export function timeFormat(format: string, kind: TimeKind, zone: string): Printer[] {
  return formatTokens(format, PATTERNS).map((token) => {
    if ('text' in token) return copying(token.text);
    const [, prefix, written = 'FX', suffix] = token.pattern;
    const name = written.toUpperCase();
    const isCompact = prefix?.toUpperCase() === 'FM';
    if (name === 'FX') return copying('');
    const isOfIntervals = name in NUMBERS || name in FRACTIONS || NAMES[name]?.[2] === isAfternoon;
    if (kind === 'interval' && !isOfIntervals)
      throw badArgument(`to_char of an interval or a time has no pattern ${written}`);
    if (name in NAMES)
      return namePrinter(written, name === 'RM' ? isCompact : prefix !== undefined);
    if (name === 'TZ') return zonePrinter(written, kind, zone);
    if (name === 'OF' || name === 'TZH' || name === 'TZM') return offsetPrinter(name, isCompact);
    return numberPrinter(name, isCompact, suffix === 'SP' ? undefined : suffix);
  });
}

function copying(text: string): Printer {
  const bytes = Buffer.from(text);
  return (builder) => builder.append(bytes, 0, bytes.length);
}

function numberPrinter(name: string, isCompact: boolean, suffix: string | undefined): Printer {
  if (name === 'Y,YYY') {
    const printRest = numberPrinter('YYY', false, suffix);
    return (builder, parts) => {
      builder.appendString(`${Math.floor(parts.year / 1000)},`);
      printRest(builder, parts);
    };
  }
  const isFraction = name in FRACTIONS;
  const [width, field] = NUMBERS[name] ?? FRACTIONS[name] ?? CALENDAR_NUMBERS[name]!;
  const digits = isCompact && !isFraction ? 1 : width;
  const signWidth = isFraction || name === 'DD' ? 1 : 0;
  return (builder, parts) => {
    const value = field(parts);
    builder.appendInteger(value, value < 0 ? digits - signWidth : digits);
    if (suffix !== undefined) builder.appendString(ordinalSuffix(Math.abs(value), suffix));
  };
}

function inCaseOf(pattern: string, name: string): string {
  if (pattern === pattern.toUpperCase()) return name.toUpperCase();
  return pattern === pattern.toLowerCase() ? name.toLowerCase() : name;
}

function namePrinter(pattern: string, isCompact: boolean): Printer {
  const [list, width, field] = NAMES[pattern.toUpperCase()]!;
  const names = list
    .split(' ')
    .map((name) => inCaseOf(pattern, name.slice(0, width)).padEnd(isCompact ? 0 : width));
  return (builder, parts) => builder.appendString(names[field(parts)]!);
}

function zonePrinter(pattern: string, kind: TimeKind, zone: string): Printer {
  if (zone !== 'UTC') throw badArgument(`to_char has no abbreviation of ${zone} for TZ: use OF`);
  return copying(kind === 'timestamp' ? '' : inCaseOf(pattern, zone));
}

function offsetPrinter(name: 'OF' | 'TZH' | 'TZM', isCompact: boolean): Printer {
  return (builder, { offsetMinutes }) => {
    const minutes = Math.abs(offsetMinutes) % 60;
    if (name === 'TZM') return builder.appendInteger(Math.floor(minutes), 2);
    builder.appendString(offsetMinutes < 0 ? '-' : '+');
    builder.appendInteger(
      Math.floor(Math.abs(offsetMinutes) / 60),
      isCompact && name === 'OF' ? 1 : 2,
    );
    if (name === 'TZH' || minutes === 0) return;
    builder.appendString(':');
    builder.appendInteger(Math.floor(minutes), 2);
  };
}

/** Sets the parts to those of a row; false if that is NULL. */
type Loader = (parts: Parts, row: number) => boolean;

function timestampLoader(value: Argument, rows: Evaluation): Loader {
  const { ms, ticks } = instantsOf(value, rows);
  const perMs = ticksPerMs(rows);
  return (parts, row) => {
    if (Number.isNaN(ms[row])) return false;
    const offset = rows.zone.offsetMs(ms[row]!);
    const local = ms[row]! + offset;
    const epochDay = Math.floor(local / MS_PER_DAY);
    parts.offsetMinutes = offset / 60_000;
    parts.micros =
      (local - epochDay * MS_PER_DAY) * 1000 + Math.floor((ticks[row]! * 1000) / perMs);
    if (epochDay === parts.epochDay) return true;
    const civil = civilFromDays(epochDay);
    parts.epochDay = epochDay;
    parts.year = eraYear(civilYear(civil));
    parts.month = civilMonth(civil);
    parts.day = civilDay(civil);
    return true;
  };
}

function intervalLoader({ vector }: Argument): Loader {
  const interval = new Interval();
  return (parts, row) => {
    if (!interval.load(vector, row)) return false;
    parts.year = Math.trunc(interval.months / 12);
    parts.month = interval.months % 12;
    parts.day = interval.days;
    parts.micros = interval.micros;
    return true;
  };
}

/** Found in every pattern that can change within a day: those of the clock and of the zone. */
const WITHIN_DAY = /HH|MI|[SMU]S|FF|[AP]\.?M|TZ|OF/i;
/** `Mm` is no pattern here, though it is one in TDnode's function. */
const MIXED_CASE = /[a-z][A-Z]|[A-Z][a-z]/;

function printRows([value, ...options]: readonly Argument[], rows: Evaluation): Vector {
  const [format, kind] = options.map((option) => literalText(literalOf(option, 'a format')));
  const printers = rows.compiled(() => timeFormat(format!, kind as TimeKind, rows.zone.name));
  const load = kind === 'interval' ? intervalLoader(value!) : timestampLoader(value!, rows);
  const parts: Parts = { year: 0, month: 0, day: 0, micros: 0, epochDay: NaN, offsetMinutes: 0 };
  const builder = new TextBuilder(rows.from, rows.to, (rows.to - rows.from) * 24);
  const isOfDay = kind !== 'interval' && !WITHIN_DAY.test(format!);
  let lastDay = NaN;
  for (let row = rows.from; row < rows.to; row++) {
    if (!load(parts, row)) {
      builder.endNull();
      lastDay = NaN;
      continue;
    }
    if (isOfDay && parts.epochDay === lastDay) builder.appendLastRow();
    else for (const print of printers) print(builder, parts);
    builder.end();
    lastDay = parts.epochDay;
  }
  return builder.finish();
}

/** Takes a value, the constant format, and the value's `TimeKind`. */
export const timeToChar: ScalarFunction = {
  ...total('pg time to_char', printRows),
  overTime: formatShape,
  trend([value, written]) {
    const format = literalText(written!.value ?? null);
    const trend = value!.logical === 'interval' ? 'none' : formatTrend(format);
    return typeof trend === 'object' && MIXED_CASE.test(format) ? 'none' : trend;
  },
};
