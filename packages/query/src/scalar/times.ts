/**
 * Time functions. A time argument is a timestamp, a number of ticks, or a string that
 * `ticksOfText` reads.
 */
import {
  MS_PER_DAY,
  SqlType,
  formatTimestamp,
  localToUtcMs,
  ticksOfText,
  ticksPerSecond,
  timeZone,
} from '@tdnode/common';
import type { TimeZone, Vector } from '@tdnode/common';
import { isNull, valueOf } from '../functions/cells.ts';
import { ColumnBuilder } from '../column-builder.ts';
import { literalChoice, literalOf } from './literals.ts';
import type {
  Argument,
  ArgumentType,
  Evaluation,
  ScalarFunction,
  ValueType,
} from './scalar-function.ts';
import { fixedGrid } from '../types/buckets.ts';
import { constantOf, startOfBucket, wholeMs, type ShapeRule } from './time-shape.ts';
import { TextBuilder } from './text-builder.ts';
import { BIGINT, isNumber, isText, isTime, TIMESTAMP } from './value-types.ts';

const encoder = new TextEncoder();
const decoder = new TextDecoder();

function takesTimes(args: readonly ValueType[]): boolean {
  return args.every((arg) => isTime(arg) || isText(arg) || isNumber(arg));
}

/** An argument as ticks. Strings are parsed. */
export function ticksOf({ vector, constant }: Argument, evaluation: Evaluation): Vector {
  if (vector.kind !== 'str') return vector;
  const { from, to, precision, zone } = evaluation;
  if (constant instanceof Uint8Array) {
    const builder = new ColumnBuilder(to, SqlType.TIMESTAMP);
    builder.appendValue(ticksOfText(decoder.decode(constant), precision, zone) ?? null, to);
    return builder.finish();
  }
  const data = new BigInt64Array(to);
  const numbers = new Float64Array(to);
  for (let i = from; i < to; i++) {
    const text = isNull(vector, i)
      ? undefined
      : decoder.decode(vector.bytes.subarray(vector.offsets[i], vector.offsets[i + 1]));
    const ticks = text === undefined ? undefined : ticksOfText(text, precision, zone);
    numbers[i] = ticks === undefined ? NaN : Number(ticks);
    if (precision === 'ns') data[i] = ticks === undefined ? -(2n ** 63n) : BigInt(ticks);
  }
  if (precision === 'ns') return { kind: 'i64', data, unsigned: false, nullCount: -1 };
  return { kind: 'f64', data: numbers, nullCount: -1 };
}

/**
 * Applies a binary integer function: in doubles if both vectors are f64, otherwise exactly in 64
 * bits.
 */
export function combineIntegers(
  left: Vector,
  right: Vector,
  { from, to }: Pick<Evaluation, 'from' | 'to'>,
  combine: {
    readonly numbers: (x: number, y: number) => number;
    readonly wide: (x: bigint, y: bigint) => bigint;
  },
): Vector {
  if (left.kind === 'f64' && right.kind === 'f64') {
    const data = new Float64Array(to);
    for (let i = from; i < to; i++) data[i] = combine.numbers(left.data[i]!, right.data[i]!);
    return { kind: 'f64', data, nullCount: -1 };
  }
  const data = new BigInt64Array(to);
  for (let i = from; i < to; i++) {
    const [x, y] = [valueOf(left, i), valueOf(right, i)];
    const isKnown = x !== null && y !== null && typeof x !== 'object' && typeof y !== 'object';
    data[i] = isKnown ? combine.wide(toBigInt(x), toBigInt(y)) : -(2n ** 63n);
  }
  return { kind: 'i64', data, unsigned: false, nullCount: -1 };
}

function toBigInt(value: number | bigint): bigint {
  return typeof value === 'bigint' ? value : BigInt(Math.trunc(value));
}

/** The length of a unit argument in ticks: an integer of at least 1. */
function lengthOf(unit: Argument | undefined): number {
  return typeof unit?.constant === 'number' ? Math.max(1, Math.trunc(unit.constant)) : 1;
}

function unitMisuse(unit: ArgumentType | undefined, leastTicks: number): string | undefined {
  if (typeof unit?.value !== 'number') return undefined;
  if (unit.value >= leastTicks) return undefined;
  return `the unit is ${unit.value} ticks of the database's precision; use a duration such as 1s`;
}

/** The units per second of an integer time, judged by its number of digits; 0 if that says nothing. */
function unitsPerSecond(time: number | bigint): number {
  if (time > -1e9 && time < 1e10) return 1;
  if (time >= 1e12 && time < 1e13) return 1e3;
  if (time >= 1e15 && time < 1e16) return 1e6;
  return time >= 1e18 ? 1e9 : 0;
}

/** An integer of seconds, milliseconds, microseconds or nanoseconds since 1970 as a time. Any other is ticks. */
const epochTime: ScalarFunction = {
  name: 'epoch time',
  arity: [1, 1],
  roles: ['value'],
  strictIn: 'all',
  trend: 'none',
  neverFails: true,
  result: ([x]) => (isNumber(x!) ? TIMESTAMP : undefined),
  evaluate([x], { from, to, precision }) {
    const perSecond = ticksPerSecond(precision);
    const builder = new ColumnBuilder(to, SqlType.TIMESTAMP);
    builder.appendValue(null, from);
    for (let i = from; i < to; i++) {
      const time = valueOf(x!.vector, i) as number | bigint | null;
      const units = (time !== null && unitsPerSecond(time)) || perSecond;
      const ticks = typeof time === 'number' ? time * (perSecond / units) : NaN;
      if (time === null) builder.appendValue(null, 1);
      else if (units <= perSecond && Number.isSafeInteger(ticks)) builder.appendNumber(ticks);
      else {
        const wide = (BigInt(time) * BigInt(perSecond)) / BigInt(units);
        const isSafe = Number.isSafeInteger(Number(wide));
        builder.appendValue(isSafe ? Number(wide) : wide < 2n ** 63n ? wide : null, 1);
      }
    }
    return builder.finish();
  },
};

const timediff: ScalarFunction = {
  name: 'timediff',
  doc: {
    usage: 'timediff(time, time), timediff(time, time, unit)',
    description: 'First time minus the second, in ticks or whole units such as `1s`.',
    example: "select timediff(ts, '2021-01-01', 1s) from t1",
  },
  arity: [2, 3],
  roles: ['epoch', 'epoch', 'value'],
  strictIn: 'first',
  trend: 'monotonic',
  neverFails: true,
  literalsFrom: 2,
  misuse: (args) => unitMisuse(args[2], 1),
  result: ([a, b, unit]) =>
    takesTimes([a!, b!]) && (unit === undefined || isNumber(unit)) ? BIGINT : undefined,
  evaluate([a, b, unit], evaluation) {
    const length = lengthOf(unit);
    const wideLength = BigInt(length);
    return combineIntegers(ticksOf(a!, evaluation), ticksOf(b!, evaluation), evaluation, {
      numbers: (x, y) => Math.trunc((x - y) / length),
      wide: (x, y) => (x - y) / wideLength,
    });
  },
};

/** The buckets of `startOfMs`. */
const truncationShape: ShapeRule = (call) => {
  const [time, unit, local] = call.args;
  const widthMs = wholeMs(unit, call.precision);
  const zone = constantOf(local) === 0 ? UTC.name : call.zone;
  const reading = widthMs >= MS_PER_DAY ? 'wall clock' : 'own offset';
  // `lengthOf` ignores a unit that is not a double, such as a bigint, so `widthMs` would be wrong.
  if (typeof constantOf(unit) !== 'number') return undefined;
  return startOfBucket(time, { grid: fixedGrid(widthMs), zone, reading }, call);
};

const timetruncate: ScalarFunction = {
  name: 'timetruncate',
  doc: {
    usage: 'timetruncate(time, unit), timetruncate(time, unit, 0)',
    description:
      'Truncates a time to a unit (`1s`, `1m`, `1h`, `1d`, …) in the session time zone, or in UTC with a third argument of 0.',
    example: 'select ts, timetruncate(ts, 2s) from t1 limit 2',
  },
  arity: [2, 3],
  roles: ['time', 'value'],
  strictIn: 'first',
  trend: { within: 'always' },
  overTime: truncationShape,
  neverFails: true,
  literalsFrom: 1,
  // A unit below the precision is 0 ticks, and rightly leaves the time as it is.
  misuse: (args) => unitMisuse(args[1], 0),
  result: ([time, unit, local]) =>
    takesTimes([time!]) && isNumber(unit!) && (local === undefined || isNumber(local))
      ? TIMESTAMP
      : undefined,
  evaluate([time, unit, local], evaluation) {
    const { precision } = evaluation;
    const perMs = ticksPerSecond(precision) / 1000;
    const length = lengthOf(unit);
    const zone = local?.constant === 0 ? UTC : evaluation.zone;
    const startMs = (ms: number): number => startOfMs(ms, length / perMs, zone);
    const isFine = length < perMs;
    const times = ticksOf(time!, evaluation);
    return combineIntegers(times, times, evaluation, {
      numbers: (ticks) =>
        isFine ? Math.floor(ticks / length) * length : startMs(Math.floor(ticks / perMs)) * perMs,
      wide(ticks) {
        const divisor = BigInt(isFine ? length : perMs);
        const rest = ((ticks % divisor) + divisor) % divisor;
        if (isFine) return ticks - rest;
        return BigInt(startMs(Number((ticks - rest) / divisor))) * divisor;
      },
    });
  },
};

const UTC = timeZone('UTC');

/**
 * Truncates a time to a multiple of `length` ms, counted from midnight of 1 January 1970 on the
 * zone's wall clock.
 */
function startOfMs(ms: number, length: number, zone: TimeZone): number {
  if (ms !== ms) return NaN;
  const offset = zone.offsetMs(ms);
  const local = ms + offset;
  const start = Math.floor(local / length) * length;
  // The offset may change within a day, so days start at local midnight.
  return length >= MS_PER_DAY ? localToUtcMs(zone, start) : start - offset;
}

const toIso8601: ScalarFunction = {
  name: 'to_iso8601',
  doc: {
    usage: "to_iso8601(time), to_iso8601(time, '+08:00')",
    description: 'Formats a time as ISO 8601, in the session time zone or the given one.',
    example: "select to_iso8601(ts), to_iso8601(ts, '+08:00') from t1 limit 1",
  },
  arity: [1, 2],
  roles: ['value'],
  strictIn: 'first',
  trend: 'none',
  neverFails: true,
  literalsFrom: 1,
  result([time, zone]) {
    if (!(isTime(time!) || isNumber(time!)) || (zone !== undefined && !isText(zone)))
      return undefined;
    if (zone?.value instanceof Uint8Array) zoneOfOffset(decoder.decode(zone.value));
    return { type: SqlType.BINARY, bytes: 64 };
  },
  evaluate([time, zone], evaluation) {
    const { from, to, precision } = evaluation;
    const name = zone?.constant instanceof Uint8Array ? decoder.decode(zone.constant) : undefined;
    const outputZone = name === undefined ? evaluation.zone : zoneOfOffset(name);
    const builder = new TextBuilder(from, to, (to - from) * 28);
    for (let i = from; i < to; i++) {
      const ticks = valueOf(time!.vector, i);
      if (ticks === null || typeof ticks === 'object') {
        builder.endNull();
        continue;
      }
      const text = encoder.encode(formatTimestamp(ticks, precision, outputZone, 'utc'));
      builder.append(text, 0, text.length);
      builder.end();
    }
    return builder.finish();
  },
};

/** Parses `z`, `+08`, `+0800`, `+08:00`, or the name of a zone. Throws if the zone is unknown. */
function zoneOfOffset(text: string): TimeZone {
  if (text.toLowerCase() === 'z') return UTC;
  const match = /^([+-])(\d\d):?(\d\d)?$/.exec(text);
  // POSIX offsets are positive to the west, so the sign is inverted.
  if (match === null) return timeZone(text);
  return timeZone(`GMT${match[1] === '+' ? '-' : '+'}${match[2]}:${match[3] ?? '00'}`);
}

const UNIX_FLAG = 'the second argument of to_unixtimestamp';

const toUnixTimestamp: ScalarFunction = {
  name: 'to_unixtimestamp',
  doc: {
    usage: 'to_unixtimestamp(text), to_unixtimestamp(text, 1)',
    description:
      'Parses a time string to ticks since 1970; NULL if it is invalid. The result is a BIGINT, or a TIMESTAMP with a second argument of 1.',
    example:
      "select to_unixtimestamp('2021-01-01T00:00:00Z'), to_unixtimestamp('soon') from t1 limit 1",
  },
  arity: [1, 2],
  roles: ['value'],
  strictIn: 'first',
  trend: 'none',
  neverFails: true,
  literalsFrom: 1,
  result([text, flag]) {
    if (!isText(text!) || (flag !== undefined && !isNumber(flag))) return undefined;
    return literalChoice(flag?.value ?? 0, 1, UNIX_FLAG) === 1 ? TIMESTAMP : BIGINT;
  },
  evaluate([text, flag], evaluation) {
    if (flag !== undefined) literalChoice(literalOf(flag, UNIX_FLAG), 1, UNIX_FLAG);
    return ticksOf(text!, evaluation);
  },
};

export const times: readonly ScalarFunction[] = [
  epochTime,
  timediff,
  timetruncate,
  toIso8601,
  toUnixTimestamp,
];
