/**
 * A rollup stores the results of ordinary functions, so that its tables do not depend on how
 * aggregators keep their state. This module turns those results into what `Aggregator.merge` takes.
 */
import { NULL_BIGINT, SqlType, storedNanoseconds, type Vector } from '@tdnode/common';
import { TIME_INPUT, type FunctionCall } from '@tdnode/contracts';
import type { StateRecipe } from './aggregator.ts';
import { asNumbers } from './ranges.ts';

export const STORED_AVERAGE: StateRecipe = {
  needs: ['avg', 'count'],
  partialOf: ([means, counts], rows) => [totalsOf(means!, counts!, rows), numbersOf(counts!, rows)],
};

export const STORED_DISPERSION: StateRecipe = {
  needs: ['count', 'avg', 'var_pop'],
  partialOf: ([counts, means, variances], rows) => [
    numbersOf(counts!, rows),
    means!,
    totalsOf(variances!, counts!, rows),
  ],
};

export const STORED_SPREAD: StateRecipe = {
  needs: ['min', 'max'],
  partialOf: (ends, rows, call) =>
    ends.map((end) =>
      call.type === SqlType.TIMESTAMP ? valuesOf(end, rows, call) : numbersOf(end, rows),
    ),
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
function storedTimesOf(vector: Vector, rows: number): Vector {
  if (vector.kind !== 'i64') return vector;
  const data = new Float64Array(rows);
  for (let row = 0; row < rows; row++) {
    const ticks = vector.data[row]!;
    data[row] = ticks === NULL_BIGINT ? NaN : storedNanoseconds(ticks);
  }
  return { kind: 'f64', data, nullCount: vector.nullCount };
}
