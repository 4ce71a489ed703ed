/**
 * A rollup stores the results of ordinary functions, so that its tables do not depend on how
 * aggregators keep their state. This module turns those results into what `Aggregator.merge` takes.
 */
import { NULL_BIGINT, SqlType, storedNanoseconds, type Vector } from '@tdnode/common';
import { TIME_INPUT, type FunctionCall } from '@tdnode/contracts';
import { asNumbers } from './ranges.ts';

/** How a function is computed from stored results. */
export interface StateRecipe {
  /** The functions whose results it needs, over the same column. */
  readonly needs: readonly string[];
  /** Converts those results, in that order. */
  readonly partialOf: (stored: readonly Vector[], rows: number, call: FunctionCall) => Vector[];
}

const AVERAGE: StateRecipe = {
  needs: ['avg', 'count'],
  partialOf: ([means, counts], rows) => [totalsOf(means!, counts!, rows), numbersOf(counts!, rows)],
};

const DISPERSION: StateRecipe = {
  needs: ['count', 'avg', 'var_pop'],
  partialOf: ([counts, means, variances], rows) => [
    numbersOf(counts!, rows),
    means!,
    totalsOf(variances!, counts!, rows),
  ],
};

const SPREAD: StateRecipe = {
  needs: ['min', 'max'],
  partialOf: (ends, rows, call) =>
    ends.map((end) =>
      call.type === SqlType.TIMESTAMP ? valuesOf(end, rows, call) : numbersOf(end, rows),
    ),
};

function plain(name: string): StateRecipe {
  return { needs: [name], partialOf: ([values], rows, call) => [valuesOf(values!, rows, call)] };
}

function edge(name: string): StateRecipe {
  return {
    needs: [name, `${name}_time`],
    partialOf: ([values, times], rows, call) => [
      valuesOf(values!, rows, call),
      storedTimesOf(times!, rows),
    ],
  };
}

/** The functions that a rollup can answer, by the name of their definition. */
export const STATE_RECIPES: ReadonlyMap<string, StateRecipe> = new Map([
  ['count', { needs: ['count'], partialOf: ([counts], rows) => [numbersOf(counts!, rows)] }],
  ['sum', plain('sum')],
  ['min', plain('min')],
  ['max', plain('max')],
  ['avg', AVERAGE],
  ['spread', SPREAD],
  ['stddev', DISPERSION],
  ['stddev_samp', DISPERSION],
  ['var_pop', DISPERSION],
  ['var_samp', DISPERSION],
  ['first', edge('first')],
  ['first_max', edge('first')],
  ['first_time', edge('first')],
  ['last', edge('last')],
  ['last_max', edge('last')],
  ['last_time', edge('last')],
]);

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
