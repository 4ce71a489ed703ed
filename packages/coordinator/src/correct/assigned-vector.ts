/** Converts the new values of an `update` as `insert` converts its literals. Pure. */
import {
  SqlType,
  invalidOperation,
  isNullString,
  isStringType,
  sqlTypes,
  type Column,
  type F64Vector,
  type StrVector,
  type Vector,
} from '@tdnode/common';
import type { ValueContext } from '@tdnode/sql';
import { convertVector, needsNoConversion, type Source } from '../copy/convert-values.ts';
import { numberMismatch, stringMismatch } from '../write/rows/conversion.ts';

/** Returns values that the target can hold. Throws TSC_INVALID_OPERATION if one does not fit. */
export function assignedVector(
  vector: Vector,
  rows: number,
  link: { readonly source: Source; readonly target: Column },
  context: ValueContext,
): Vector {
  const { source, target } = link;
  if (isStringType(target.type)) {
    const isSame = vector.kind === 'str' && needsNoConversion(source, target);
    const strings = isSame ? vector : (convertVector(vector, rows, link, context) as StrVector);
    requireWidth(strings, rows, target);
    return strings;
  }
  const isTime = source.type === SqlType.TIMESTAMP;
  if (vector.kind === 'f64' && !isTime && fitsAsItIs(vector, rows, target)) return vector;
  return convertVector(vector, rows, link, context);
}

/** Throws for an integer that arithmetic in doubles may have rounded. */
function fitsAsItIs({ data }: F64Vector, rows: number, { name, type }: Column): boolean {
  const isWide = sqlTypes[type].width === 8 && type !== SqlType.DOUBLE;
  let fits = true;
  for (let row = 0; row < rows; row++) {
    const value = data[row]!;
    if (Number.isNaN(value)) continue;
    if (isWide && Math.abs(value) > Number.MAX_SAFE_INTEGER)
      throw invalidOperation(
        'invalid value',
        `"${name}" would get ${value}, which was computed as a double and may be rounded; compute it from integers, or cast it to the column's type`,
      );
    fits &&= Number.isFinite(value) && numberMismatch(value, type) === undefined;
  }
  return fits;
}

function requireWidth(vector: StrVector, rows: number, target: Column): void {
  const { offsets, bytes } = vector;
  for (let row = 0; row < rows; row++) {
    if (isNullString(vector, row)) continue;
    const misfit = stringMismatch(bytes.subarray(offsets[row], offsets[row + 1]), target);
    if (misfit !== undefined) throw invalidOperation('invalid value', `"${target.name}" ${misfit}`);
  }
}
