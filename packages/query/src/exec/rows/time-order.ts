/**
 * Converts an operator's timestamps to the stored form, in which fragments and joins compare them.
 */
import {
  NULL_BIGINT,
  storedNanoseconds,
  storedTicks,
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
