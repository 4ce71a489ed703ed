/** Functions that make intervals, scale them and take them apart. */
import type { Vector } from '@tdnode/common';
import { asNumbers } from '../../functions/ranges.ts';
import { floorMod, ticksPerMs, timestampsOf } from '../instants.ts';
import { badArgument, literalText } from '../literals.ts';
import type { Evaluation, ScalarFunction } from '../scalar-function.ts';
import { roundToEven } from '../../types/round-to-even.ts';
import { divisionByZero } from '../../types/data-errors.ts';
import { constantOf, tickUs, type ShapeRule } from '../time-shape.ts';
import { INTERNAL } from './internal.ts';
import {
  DAYS_PER_MONTH,
  INTERVAL_BYTES,
  Interval,
  US_PER_DAY,
  US_PER_HOUR,
  US_PER_MINUTE,
  US_PER_SECOND,
} from '../../types/interval.ts';

const DAYS_PER_YEAR = 365.25;

/** The fields of `extract`, and with a space in their names those that only the binder asks for. */
export const INTERVAL_FIELDS: ReadonlyMap<string, (interval: Interval) => number> = new Map(
  Object.entries<(interval: Interval) => number>({
    microsecond: ({ micros }) => micros % US_PER_MINUTE,
    millisecond: ({ micros }) => (micros % US_PER_MINUTE) / 1000,
    second: ({ micros }) => (micros % US_PER_MINUTE) / US_PER_SECOND,
    minute: ({ micros }) => Math.trunc(micros / US_PER_MINUTE) % 60,
    hour: ({ micros }) => Math.trunc(micros / US_PER_HOUR),
    day: ({ days }) => days,
    month: ({ months }) => months % 12,
    quarter: ({ months }) => Math.trunc((months % 12) / 3) + 1,
    year: ({ months }) => Math.trunc(months / 12),
    decade: ({ months }) => Math.trunc(months / 120),
    century: ({ months }) => Math.trunc(months / 1200),
    millennium: ({ months }) => Math.trunc(months / 12_000),
    epoch({ months, days, micros }) {
      const ofMonths = Math.trunc(months / 12) * DAYS_PER_YEAR + (months % 12) * DAYS_PER_MONTH;
      return ((ofMonths + days) * US_PER_DAY + micros) / US_PER_SECOND;
    },
    'all months': ({ months }) => months,
    'all micros': ({ micros }) => micros,
    'time of day': ({ micros }) => floorMod(micros, US_PER_DAY),
  }),
);

type Adjustment = (interval: Interval) => void;

function toMicros(unit: number): Adjustment {
  return (interval) => (interval.micros -= interval.micros % unit);
}

function toMonths(unit: number): Adjustment {
  return (interval) => interval.set(interval.months - (interval.months % unit), 0, 0);
}

/** Counts 24 hours as a day, and gives days and hours the same sign. */
export function justifyHours(interval: Interval): void {
  const carried = Math.floor(interval.micros / US_PER_DAY);
  const rest = interval.micros - carried * US_PER_DAY;
  const days = interval.days + carried;
  if (days < 0 && rest > 0) interval.set(interval.months, days + 1, rest - US_PER_DAY);
  else interval.set(interval.months, days, rest);
}

function justifyDays(interval: Interval): void {
  const days = interval.months * DAYS_PER_MONTH + interval.days;
  interval.set(Math.trunc(days / DAYS_PER_MONTH), days % DAYS_PER_MONTH, interval.micros);
}

/** The units of `date_trunc`, and the `justify` functions. */
export const INTERVAL_ADJUSTMENTS: ReadonlyMap<string, Adjustment> = new Map(
  Object.entries<Adjustment>({
    microsecond: toMicros(1),
    millisecond: toMicros(1000),
    second: toMicros(US_PER_SECOND),
    minute: toMicros(US_PER_MINUTE),
    hour: toMicros(US_PER_HOUR),
    day: (interval) => (interval.micros = 0),
    month: toMonths(1),
    quarter: toMonths(3),
    year: toMonths(12),
    decade: toMonths(120),
    century: toMonths(1200),
    millennium: toMonths(12_000),
    justify_hours: justifyHours,
    justify_days: justifyDays,
    justify_interval(interval) {
      interval.set(0, interval.months * DAYS_PER_MONTH + interval.days, interval.micros);
      justifyHours(interval);
      justifyDays(interval);
    },
  }),
);

/** An interval for each row. `compute` sets it, or returns false for NULL. */
export function intervalRows(
  { from, to, fail }: Evaluation,
  compute: (result: Interval, row: number) => boolean,
): Vector {
  const bytes = new Uint8Array((to - from) * INTERVAL_BYTES);
  const offsets = new Uint32Array(to + 1);
  const result = new Interval();
  let nulls: Uint8Array | undefined;
  let nullCount = 0;
  let end = 0;
  for (let row = from; row < to; row++) {
    const hasValue = compute(result, row);
    if (hasValue && result.isInRange) {
      result.pack(bytes, end);
      end += INTERVAL_BYTES;
    } else {
      if (hasValue) fail(row, result.overflow());
      nulls ??= new Uint8Array((to + 7) >> 3);
      nulls[row >> 3]! |= 1 << (row & 7);
      nullCount++;
    }
    offsets[row + 1] = end;
  }
  // Rows before the first were not built, so the count would not cover them.
  if (from > 0) nullCount = -1;
  return { kind: 'str', offsets, bytes: bytes.subarray(0, end), nulls, nullCount };
}

/** From months, days and microseconds. */
const make: ScalarFunction = {
  ...INTERNAL,
  name: 'pg interval',
  arity: [3, 3],
  trend: 'none',
  evaluate(args, evaluation) {
    const [months, days, micros] = args.map(({ vector }) =>
      asNumbers(vector, evaluation.from, evaluation.to),
    );
    return intervalRows(evaluation, (result, row) => {
      result.set(months![row]!, days![row]!, roundToEven(micros![row]!));
      return !Number.isNaN(result.length);
    });
  },
};

const field: ScalarFunction = {
  ...INTERNAL,
  name: 'pg interval field',
  arity: [2, 2],
  trend: 'none',
  neverFails: true,
  evaluate([intervals, name], { from, to }) {
    const read = INTERVAL_FIELDS.get(literalText(name!.constant!))!;
    const { vector } = intervals!;
    const interval = new Interval();
    const data = new Float64Array(to);
    for (let row = from; row < to; row++)
      data[row] = interval.load(vector, row) ? read(interval) + 0 : NaN;
    return { kind: 'f64', data, nullCount: -1 };
  },
};

/** Only an interval of millions of years could overflow, and plans disregard that. */
const adjust: ScalarFunction = {
  ...INTERNAL,
  name: 'pg interval adjust',
  arity: [2, 2],
  trend: 'none',
  neverFails: true,
  evaluate([intervals, name], evaluation) {
    const apply = INTERVAL_ADJUSTMENTS.get(literalText(name!.constant!))!;
    return intervalRows(evaluation, (result, row) => {
      if (!result.load(intervals!.vector, row)) return false;
      apply(result);
      return true;
    });
  },
};

const add: ScalarFunction = {
  ...INTERNAL,
  name: 'pg interval +',
  arity: [2, 2],
  trend: 'none',
  evaluate([a, b], evaluation) {
    const other = new Interval();
    return intervalRows(evaluation, (sum, row) => {
      if (!sum.load(a!.vector, row) || !other.load(b!.vector, row)) return false;
      sum.set(sum.months + other.months, sum.days + other.days, sum.micros + other.micros);
      return true;
    });
  },
};

/**
 * The shape of an interval times a count. If the interval is the count's unit, as one minute is for
 * a count of minutes, the product is the same elapsed time, in ticks.
 */
const productShape: ShapeRule = (call) => {
  const packed = constantOf(call.args[0]);
  const count = call.args[1]!;
  if (!(packed instanceof Uint8Array) || count.kind !== 'elapsed') return undefined;
  const { months, days, micros } = new Interval().unpack(packed);
  if (months !== 0 || days !== 0 || micros !== count.unitUs) return undefined;
  return count.stepMs * 1000 === micros ? { ...count, unitUs: tickUs(call.precision) } : undefined;
};

function scale(op: '*' | '/'): ScalarFunction {
  return {
    ...INTERNAL,
    name: `pg interval ${op}`,
    arity: [2, 2],
    trend: 'none',
    evaluate([intervals, numbers], evaluation) {
      const factors = asNumbers(numbers!.vector, evaluation.from, evaluation.to);
      return intervalRows(evaluation, (result, row) => {
        const by = factors[row]!;
        if (by !== by || !result.load(intervals!.vector, row)) return false;
        const { months, days, micros } = result;
        if (op === '*') result.setFractional(months * by, days * by, micros * by);
        else if (by === 0) evaluation.fail(row, divisionByZero);
        else result.setFractional(months / by, days / by, micros / by);
        return true;
      });
    },
  };
}

/** The length in ticks, which is how TDnode's functions and tables hold a duration. */
const toTicks: ScalarFunction = {
  ...INTERNAL,
  name: 'pg interval ticks',
  arity: [1, 1],
  trend: 'none',
  evaluate([intervals], evaluation) {
    const { from, to } = evaluation;
    const perMs = ticksPerMs(evaluation);
    const interval = new Interval();
    const ms = new Float64Array(to).fill(NaN);
    const ticks = new Float64Array(to);
    for (let row = from; row < to; row++) {
      if (!interval.load(intervals!.vector, row)) continue;
      if (interval.months !== 0)
        evaluation.fail(row, () => badArgument('months and years have no fixed length'));
      const micros = perMs === 1 ? interval.length - (interval.length % 1000) : interval.length;
      ms[row] = Math.floor(micros / 1000);
      ticks[row] = (floorMod(micros, 1000) * perMs) / 1000;
    }
    return timestampsOf('an interval', { ms, ticks }, evaluation);
  },
};

export const intervalFunctions: readonly ScalarFunction[] = [
  make,
  field,
  adjust,
  add,
  { ...scale('*'), overTime: productShape },
  scale('/'),
  toTicks,
];
