import {
  NULL_BOOL,
  NULL_INT,
  NULL_SMALLINT,
  NULL_TINYINT,
  NULL_UINT,
  NULL_USMALLINT,
  NULL_UTINYINT,
  SqlType,
} from '../types/sql-type.ts';

/**
 * Converts doubles to an array of the type's own width. NaN becomes the value that the type reserves
 * for NULL, so only a bitmap can tell it from the type's extreme. For 64-bit and string types,
 * `values` is returned unchanged.
 */
export function nativeValues(type: SqlType, values: Float64Array): ArrayBufferView {
  switch (type) {
    case SqlType.BOOL:
      return Uint8Array.from(values, orNull(NULL_BOOL));
    case SqlType.TINYINT:
      return Int8Array.from(values, orNull(NULL_TINYINT));
    case SqlType.SMALLINT:
      return Int16Array.from(values, orNull(NULL_SMALLINT));
    case SqlType.INT:
      return Int32Array.from(values, orNull(NULL_INT));
    case SqlType.UTINYINT:
      return Uint8Array.from(values, orNull(NULL_UTINYINT));
    case SqlType.USMALLINT:
      return Uint16Array.from(values, orNull(NULL_USMALLINT));
    case SqlType.UINT:
      return Uint32Array.from(values, orNull(NULL_UINT));
    case SqlType.FLOAT:
      return Float32Array.from(values);
    case SqlType.DOUBLE:
    case SqlType.BIGINT:
    case SqlType.UBIGINT:
    case SqlType.TIMESTAMP:
    case SqlType.BINARY:
    case SqlType.NCHAR:
    case SqlType.VARBINARY:
    case SqlType.JSON:
      return values;
  }
}

function orNull(nullValue: number): (value: number) => number {
  return (value) => (Number.isNaN(value) ? nullValue : value);
}
