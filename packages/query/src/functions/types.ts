/** Predicates for the column types that functions accept. */
import { SqlType, isNumberType, sqlTypes } from '@tdnode/common';

/** Integers, FLOAT and DOUBLE: the types that can be summed. */
export const isNumeric: (type: SqlType) => boolean = isNumberType;

/** Signed and unsigned integers. */
export function isIntegral(type: SqlType): boolean {
  const { family } = sqlTypes[type];
  return family === 'signed' || family === 'unsigned';
}

/** Types whose values have an order. */
export function isOrdered(type: SqlType): boolean {
  switch (sqlTypes[type].family) {
    case 'signed':
    case 'unsigned':
    case 'float':
    case 'bool':
    case 'string':
    case 'bytes':
    case 'timestamp':
      return true;
    case 'json':
      return false;
  }
}

/** Numbers and timestamps: values with a distance between them, which can be ranged over and interpolated. */
export function isOnNumberLine(type: SqlType): boolean {
  return isNumeric(type) || type === SqlType.TIMESTAMP;
}
