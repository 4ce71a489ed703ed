/**
 * Converts an operator's timestamps to the stored form, in which fragments and joins compare them.
 */
import {
  NULL_BIGINT,
  storedNanoseconds,
  storedTicks,
  type Batch,
  type Precision,
  type Vector,
} from '@tdnode/common';
import { MIN_TIME } from '../../types/all-time.ts';

/** Stands for NULL, which sorts before all times. */
export const NULL_TIME = MIN_TIME;

/** The stored times of a column of ticks. */
export function timesOf(vector: Vector, rows: number, precision: Precision): Float64Array {
  if (vector.kind === 'str') return new Float64Array(rows);
  if (vector.kind === 'i64')
    return Float64Array.from(vector.data.subarray(0, rows), (value) => {
      if (value === NULL_BIGINT) return NULL_TIME;
      return precision === 'ns' ? storedNanoseconds(value) : Number(value);
    });
  const data = vector.data.subarray(0, rows);
  if (precision !== 'ns' && !data.includes(NaN)) return data;
  return data.map((value) =>
    value !== value ? NULL_TIME : precision === 'ns' ? storedTicks(value) : value,
  );
}

/**
 * Returns the stored times of consecutive batches: those of the column `time`, or else the numbers
 * of the rows, which are valid until the next call.
 */
export function rowTimes(
  time: number | undefined,
  precision: Precision,
): (batch: Batch) => Float64Array {
  if (time !== undefined) return ({ rows, columns }) => timesOf(columns[time]!, rows, precision);
  let numbers = new Float64Array(0);
  let given = 0;
  return ({ rows }) => {
    if (numbers.length < rows) numbers = new Float64Array(rows);
    const own = numbers.subarray(0, rows);
    for (let row = 0, first = given; row < rows; row++) own[row] = first + row;
    given += rows;
    return own;
  };
}
