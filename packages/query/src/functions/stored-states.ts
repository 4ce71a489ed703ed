/**
 * A rollup stores the results of ordinary functions, so that its tables do not depend on how
 * aggregators keep their state. This module turns those results into what `Aggregator.merge` takes.
 */
import {
  NULL_BIGINT,
  isFloatType,
  isWideType,
  storedNanoseconds,
  type F64Vector,
  type SqlType,
  type Vector,
} from '@tdnode/common';
import { TIME_INPUT, type FunctionCall } from '@tdnode/contracts';
import type { StateRecipe } from './aggregator.ts';
import { valueOf } from './cells.ts';
import type { CounterState } from './counter.ts';
import { marksOf } from './float-sum.ts';
import { asNumbers } from './ranges.ts';

/**
 * Up to this size, an integer sum can be recovered by rounding its mean times its count. The error
 * stays below 1/2, even after several merges.
 */
const MAX_RECOVERED_SUM = 2 ** 46;

const AVERAGE_FROM_SUM: StateRecipe = {
  needs: ['sum', 'count'],
  partialOf([sums, counts], rows) {
    const totals = asNumbers(sums!, 0, rows).slice(0, rows);
    const sizes = asNumbers(counts!, 0, rows);
    for (let row = 0; row < rows; row++) if (!(sizes[row]! > 0)) totals[row] = 0;
    return [{ kind: 'f64', data: totals, nullCount: 0 }, numbersOf(counts!, rows)];
  },
};

const SUM_FROM_AVERAGE: StateRecipe = {
  needs: ['avg', 'count'],
  partialOf([means, counts], rows, { type }) {
    const data = asNumbers(means!, 0, rows).slice(0, rows);
    const factors = asNumbers(counts!, 0, rows);
    const isInteger = !isFloatType(type);
    for (let row = 0; row < rows; row++) {
      const total = data[row]! * factors[row]!;
      data[row] = isInteger ? Math.round(total) + 0 : total;
    }
    return sumState({ kind: 'f64', data, nullCount: -1 }, counts, rows, type);
  },
  isExact([means, counts], row, { type }) {
    if (isFloatType(type)) return true;
    // A small mean of 64-bit integers may still have lost digits, where large values cancel out.
    if (isWideType(type)) return false;
    return (
      Math.abs(Number(valueOf(means!, row)) * Number(valueOf(counts!, row))) <= MAX_RECOVERED_SUM
    );
  },
};

export const STORED_AVERAGE: StateRecipe = {
  needs: ['avg', 'count'],
  partialOf: ([means, counts], rows) => [totalsOf(means!, counts!, rows), numbersOf(counts!, rows)],
  substitute: AVERAGE_FROM_SUM,
};

/** A rollup of `sum` also stores the count, so that it can serve `avg` too. */
export const STORED_SUM: StateRecipe = {
  needs: ['sum'],
  partialOf: ([sums, counts], rows, { type }) => sumState(sums!, counts, rows, type),
  extras: ['count'],
  substitute: SUM_FROM_AVERAGE,
};

/**
 * The stored results for a function of consecutive values: `name`, which covers the span from a
 * window's first value to its last, and those two values with their times. A query adds the parts
 * between windows.
 */
function betweenEnds(name: string): Pick<StateRecipe, 'needs'> {
  return { needs: [name, 'first', 'first_time', 'last', 'last_time'] };
}

/** Its partial state is a `CounterState`, whose first two columns are also the state of a `FloatSum`. */
export const STORED_COUNTER: StateRecipe = {
  ...betweenEnds('increase_within'),
  partialOf: ([growths, firsts, firstTimes, lasts, lastTimes], rows): CounterState => [
    // Copy the growths, because `increase` adds the step from the previous window to them.
    { kind: 'f64', data: asNumbers(growths!, 0, rows).slice(0, rows), nullCount: -1 },
    firsts!,
    storedTimesOf(firstTimes!, rows),
    lasts!,
    storedTimesOf(lastTimes!, rows),
  ],
};

/** Its partial state has the layout `ENDS_AND_SUM`. */
export const STORED_AREA: StateRecipe = {
  ...betweenEnds('twa_area'),
  inTicks: 'twa_area',
  partialOf: ([areas, firsts, firstTimes, lasts, lastTimes], rows) => [
    storedTimesOf(firstTimes!, rows),
    numbersOf(firsts!, rows),
    storedTimesOf(lastTimes!, rows),
    numbersOf(lasts!, rows),
    areas!,
  ],
};

export const STORED_DISPERSION: StateRecipe = {
  needs: ['count', 'avg', 'var_pop'],
  partialOf: ([counts, means, variances], rows) => [
    numbersOf(counts!, rows),
    means!,
    totalsOf(variances!, counts!, rows),
  ],
  // Larger means of integers are rounded by more than 1, which may be all that two windows differ.
  isExact: ([, means], row, { type }) =>
    !isWideType(type) || Math.abs(Number(valueOf(means!, row))) <= Number.MAX_SAFE_INTEGER,
};

export const STORED_SPREAD: StateRecipe = {
  needs: ['min', 'max'],
  partialOf: (ends, rows, call) => ends.map((end) => valuesOf(end, rows, call)),
};

/** For a function whose state is its result. */
export function storedResult(name: string): StateRecipe {
  return { needs: [name], partialOf: ([values], rows, call) => [valuesOf(values!, rows, call)] };
}

export function storedEdge(name: 'first' | 'last'): StateRecipe {
  return {
    needs: [name, `${name}_time`],
    takesAnyType: true,
    partialOf: ([values, times], rows, call) => [
      valuesOf(values!, rows, call),
      storedTimesOf(times!, rows),
    ],
  };
}

export const STORED_COUNT: StateRecipe = {
  needs: ['count'],
  takesAnyType: true,
  partialOf: ([counts], rows) => [numbersOf(counts!, rows)],
};

/**
 * The partial state of a sum. For doubles, the marks (see `FloatSum`) come from the counts. Without
 * counts, a NULL sum means that there were no values.
 */
function sumState(sums: Vector, counts: Vector | undefined, rows: number, type: SqlType): Vector[] {
  if (counts === undefined || !isFloatType(type)) return [sums];
  return [sums, marksOf(asNumbers(counts, 0, rows), rows)];
}

function numbersOf(vector: Vector, rows: number): Vector {
  return { kind: 'f64', data: asNumbers(vector, 0, rows), nullCount: vector.nullCount };
}

/** Multiplies means by their counts. The mean of no values is NULL, and their total is 0. */
function totalsOf(meanVector: Vector, countVector: Vector, rows: number): Vector {
  const means = asNumbers(meanVector, 0, rows);
  const counts = asNumbers(countVector, 0, rows);
  const data = new Float64Array(rows);
  for (let row = 0; row < rows; row++) if (counts[row]! > 0) data[row] = means[row]! * counts[row]!;
  return { kind: 'f64', data, nullCount: 0 };
}

/** Stored values in the form of the call's input. */
function valuesOf(vector: Vector, rows: number, { input }: FunctionCall): Vector {
  return input === TIME_INPUT ? storedTimesOf(vector, rows) : vector;
}

/** A column of nanoseconds holds ticks, whereas the time of a row is a stored time. */
function storedTimesOf(vector: Vector, rows: number): F64Vector {
  if (vector.kind !== 'i64') return vector as F64Vector;
  const data = new Float64Array(rows);
  for (let row = 0; row < rows; row++) {
    const ticks = vector.data[row]!;
    data[row] = ticks === NULL_BIGINT ? NaN : storedNanoseconds(ticks);
  }
  return { kind: 'f64', data, nullCount: vector.nullCount };
}
