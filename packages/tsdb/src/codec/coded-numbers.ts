/**
 * Reads a numeric column with a small range of values as a dictionary and codes. The column stores
 * each value as its distance from the minimum. So the dictionary is simply all numbers from the
 * minimum to the maximum, and the distances are the codes. NULL is one more value at the end.
 *
 * For example, integers from 20 to 22 have the dictionary [20, 21, 22], and the rows 20, 22, 21
 * have the codes 0, 2, 1.
 */
import { SqlType, f64Vector, type CodedColumn, type Vector } from '@tdnode/common';
import { CHUNK_VALUES, ownChunk, type Scaling } from '@tdnode/kernels';
import type { AlignedBytes } from './aligned-bytes.ts';
import { COLUMN_HEADER, Encoding, FLAG_NULLS } from './column-format.ts';
import type { ColumnScratch } from './column-scratch.ts';
import { unscaler } from './decimals.ts';
import { readCodes } from './distances.ts';
import { bitmapBytes, setNullCodes } from './nulls.ts';
import { RecentValues } from './recent-values.ts';

/** With fewer rows per dictionary value, evaluating a query once per value would save little. */
const MIN_ROWS_PER_VALUE = 2;

/** What the index knows of a column that has at least one value. */
export interface NumbersShape {
  readonly type: SqlType;
  readonly rows: number;
  readonly min: number;
  readonly max: number;
}

/** `count` numbers, which the integers from 0 on stand for. */
interface NumberRange extends Scaling {
  readonly count: number;
  readonly hasNull: boolean;
}

const recent = new RecentValues<NumberRange>(
  (one, other) =>
    Object.is(one.origin, other.origin) &&
    one.count === other.count &&
    one.by === other.by &&
    one.isFloat === other.isFloat &&
    one.hasNull === other.hasNull,
);

/** False if the statistics alone show that `readCodedNumbers` would give up. */
export function mayHaveShortRange({ rows, min, max }: NumbersShape): boolean {
  return max - min < maxCount(rows);
}

/**
 * Reads the column at `at`. Returns undefined if its range is too long, or it has another encoding.
 * The codes are backed by `scratch`.
 */
export function readCodedNumbers(
  source: AlignedBytes,
  at: number,
  shape: NumbersShape,
  scratch: ColumnScratch,
): CodedColumn | undefined {
  const { rows } = shape;
  const hasNull = (source.bytes[at + 1]! & FLAG_NULLS) !== 0;
  const nullsAt = at + COLUMN_HEADER;
  const bodyAt = hasNull ? nullsAt + bitmapBytes(rows) : nullsAt;
  const encoding = source.bytes[at];
  // A SCALED column must have no exceptions (values stored unscaled), since those have no code.
  const isScaled = encoding === Encoding.SCALED && source.words[(at >> 2) + 1] === 0;
  const isConstant = encoding === Encoding.LINEAR && source.doubles[(bodyAt >> 3) + 1] === 0;
  if (!isScaled && !isConstant && encoding !== Encoding.PACKED) return undefined;
  const first = source.doubles[bodyAt >> 3]!;
  // Only a constant column decodes to -0. Other values are origin + distance, and -0 + 0 is 0.
  const origin = isConstant ? first : first + 0;
  const places = isScaled ? source.bytes[at + 2]! : 0;
  const count = isConstant ? 1 : Math.round(shape.max * unscaler(places, false)) - origin + 1;
  if (!(Number.isInteger(count) && count >= 1 && count <= maxCount(rows))) return undefined;
  const codes = scratch.codes(rows);
  if (isConstant) codes.fill(0, 0, rows);
  // The count was computed from a rounded maximum, so it may be too low.
  else if (readCodes(source, bodyAt, codes, rows, count) === undefined) return undefined;
  if (hasNull) setNullCodes(source, nullsAt, codes, rows, count);
  const isFloat = isScaled && shape.type === SqlType.FLOAT;
  const values = valuesOf({ origin, by: unscaler(places, isFloat), isFloat, count, hasNull });
  return { kind: 'coded', values, size: hasNull ? count + 1 : count, codes };
}

function maxCount(rows: number): number {
  return Math.min(CHUNK_VALUES, rows / MIN_ROWS_PER_VALUE);
}

/** Converts the integers with the kernel that decodes the column, so the numbers have the same bits. */
function valuesOf(range: NumberRange): Vector {
  const known = recent.find(range);
  if (known !== undefined) return known;
  const { origin, by, count, hasNull } = range;
  const data = new Float64Array(count + 1);
  const chunk = ownChunk();
  for (let i = 0; i < count; i++) chunk.integers[i] = i;
  chunk.toDoubles(0, count, range, data, 0);
  // The kernel computes origin + 0, which turns a constant -0 into 0, so restore the origin.
  if (by === 1 && !range.isFloat) data[0] = origin;
  data[count] = NaN;
  const values = f64Vector(data, hasNull ? 1 : 0);
  recent.add(range, values);
  return values;
}
