/** `to_char`: prints times by a format. */
import {
  civilDay,
  civilFromDays,
  civilMonth,
  civilYear,
  isTextType,
  MS_PER_DAY,
  SqlType,
} from '@tdnode/common';
import type { FormatItem, NumberField } from '@tdnode/common';
import { dayOfWeek, dayOfYear } from './calendar.ts';
import { instantsOf, isTimeLike, ticksPerMs } from './instants.ts';
import { literalOf, literalText } from './literals.ts';
import type { ScalarFunction } from './scalar-function.ts';
import { TextBuilder } from './text-builder.ts';
import { MAX_FORMAT_GROWTH, formatMisuse, parseFormat } from './time-format.ts';
import { calendarGrid, fixedGrid, type Grid } from '../types/buckets.ts';
import { constantOf, fieldOfClock, type ShapeRule } from './time-shape.ts';
import type { Trend } from './trend.ts';

/** The local time of one row; reused for all rows. */
interface LocalTime {
  day: number;
  civil: number;
  secondOfDay: number;
  nanosecond: number;
  offsetMs: number;
}

const [SPACE, PLUS, MINUS] = [32, 43, 45];
const POWERS_OF_TEN = [1, 10, 100, 1000, 10_000, 100_000, 1_000_000];

function fieldOf(time: LocalTime, field: NumberField, digits: number): number {
  switch (field) {
    case 'year':
      return digits === 4
        ? civilYear(time.civil)
        : Math.abs(civilYear(time.civil)) % POWERS_OF_TEN[digits]!;
    case 'month':
      return civilMonth(time.civil);
    case 'day':
      return civilDay(time.civil);
    case 'dayOfYear':
      return dayOfYear(time.day);
    case 'dayOfWeek':
      return dayOfWeek(time.day) + 1;
    case 'hour':
      return Math.floor(time.secondOfDay / 3600);
    case 'hour12':
      return Math.floor(time.secondOfDay / 3600) % 12 || 12;
    case 'minute':
      return Math.floor(time.secondOfDay / 60) % 60;
    case 'second':
      return time.secondOfDay % 60;
    case 'fraction':
      return Math.floor(time.nanosecond / POWERS_OF_TEN[9 - digits]!);
    case 'zoneHour':
      return Math.floor(Math.abs(time.offsetMs) / 3_600_000);
    case 'zoneMinute':
      return Math.floor(Math.abs(time.offsetMs) / 60_000) % 60;
  }
}

function print(builder: TextBuilder, item: FormatItem, time: LocalTime): void {
  if (item.kind === 'text') return builder.append(item.bytes, 0, item.bytes.length);
  if (item.kind === 'number') {
    if (item.field === 'zoneHour') builder.appendByte(time.offsetMs < 0 ? MINUS : PLUS);
    return builder.appendInteger(fieldOf(time, item.field, item.digits), item.digits);
  }
  const index =
    item.field === 'meridiem'
      ? Number(time.secondOfDay >= 43_200)
      : fieldOf(time, item.field, 0) - 1;
  const name = item.names[index]!;
  builder.append(name, 0, name.length);
  for (let i = name.length; i < item.width; i++) builder.appendByte(SPACE);
}

/** The formats whose texts sort as their times do. */
const SORTED_FORMATS: ReadonlySet<string> = new Set(
  ['yyyy', 'yyyy-mm', 'yyyy-mm-dd', 'yyyymm', 'yyyymmdd', 'yyyy/mm/dd'].concat(
    ['hh24', 'hh24:mi', 'hh24:mi:ss'].map((clock) => `yyyy-mm-dd ${clock}`),
  ),
);

/** How the texts of a format move as the time grows. */
export function formatTrend(written: string): Trend {
  const format = written.trim().toLowerCase();
  if (SORTED_FORMATS.has(format)) return { within: 'always' };
  return format.includes('yy') ? 'none' : 'repeating';
}

/**
 * Finds the buckets within which a format's output is constant. Each entry, from the finest unit
 * up, has letters that occur in every format pattern of that unit, in any dialect; the first match
 * decides. Literal text that has such letters only makes the buckets finer than necessary.
 */
const PATTERN_GRIDS: readonly (readonly [letters: RegExp, grid: Grid | undefined])[] = [
  [/[SMUN]S|FF|TZ|OF/i, undefined],
  [/MI/i, fixedGrid(60_000)],
  [/HH|[AP]\.?M/i, fixedGrid(3_600_000)],
  [/[DWJI]/i, fixedGrid(MS_PER_DAY)],
  [/[MQ]/i, calendarGrid(1)],
  [/^/, calendarGrid(12)],
];

/** The rule of a function that prints a time by a format. */
export const formatShape: ShapeRule = (call) => {
  const format = literalText(constantOf(call.args[1]) ?? null);
  const [, grid] = PATTERN_GRIDS.find(([letters]) => letters.test(format))!;
  return grid && fieldOfClock(call.args[0], grid, call);
};

export const toChar: ScalarFunction = {
  name: 'to_char',
  doc: {
    usage: "to_char(time, 'format')",
    description:
      'Formats a time. Numbers, in upper or lower case: `YYYY`, `YYY`, `YY`, `Y`, `MM`, `DD`, `DDD` (day of the year), `D` (Sunday is 1), `HH24`, `HH12` or `HH`, `MI`, `SS`, `MS`, `US`, `NS`, `TZH` and `TZM` (zone offset). Names, printed in the case of the pattern: `Month` and `Day` (padded to nine characters), `Mon`, `Dy`, `AM` or `PM`, `A.M.` or `P.M.`. Other characters, and text in double quotes, are copied, but patterns of other systems, such as `IW`, `FM`, `SSS` and `%Y`, are refused.',
    example: "select to_char(ts, 'Dy DD Mon YYYY, HH24:MI:SS.MS') from t2",
  },
  arity: [2, 2],
  roles: ['time', 'value'],
  strictIn: 'first',
  trend: ([, format]) => formatTrend(literalText(format!.value ?? null)),
  overTime: formatShape,
  neverFails: true,
  literalsFrom: 1,
  misuse: formatMisuse,
  result([time, format]) {
    if (!isTimeLike(time!) || !isTextType(format!.type)) return undefined;
    if (format!.value !== undefined) parseFormat(format!.value);
    return { type: SqlType.BINARY, bytes: format!.bytes * MAX_FORMAT_GROWTH };
  },
  evaluate([time, format], evaluation) {
    const { from, to, zone, compiled } = evaluation;
    const items = compiled(() => parseFormat(literalOf(format!, 'the format of to_char')));
    const { ms, ticks } = instantsOf(time!, evaluation);
    const tickNs = 1e6 / ticksPerMs(evaluation);
    const builder = new TextBuilder(from, to, (to - from) * 24);
    const local: LocalTime = { day: NaN, civil: 0, secondOfDay: 0, nanosecond: 0, offsetMs: 0 };
    for (let i = from; i < to; i++) {
      const instant = ms[i]!;
      if (instant !== instant) {
        builder.endNull();
        continue;
      }
      local.offsetMs = zone.offsetMs(instant);
      const day = Math.floor((instant + local.offsetMs) / MS_PER_DAY);
      if (day !== local.day) local.civil = civilFromDays(day);
      local.day = day;
      const msOfDay = (instant + local.offsetMs - day * MS_PER_DAY) | 0;
      local.secondOfDay = (msOfDay / 1000) | 0;
      local.nanosecond = (msOfDay % 1000) * 1e6 + ticks[i]! * tickNs;
      for (const item of items) print(builder, item, local);
      builder.end();
    }
    return builder.finish();
  },
};
