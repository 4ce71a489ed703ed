/** Maps SQL types to Parquet types; see docs/internals/formats/dump.md. */
import { SqlType, type Precision } from '@tdnode/common';
import type { SchemaElement } from 'hyparquet-writer';

/** A column of a file that is written. */
export interface WrittenColumn {
  readonly name: string;
  readonly type: SqlType;
  /** The unit of a TIMESTAMP. */
  readonly precision: Precision;
  /** It is never NULL. */
  readonly isRequired?: boolean;
}

const UNITS = { ms: 'MILLIS', us: 'MICROS', ns: 'NANOS' } as const;

/** Returns a file's schema. */
export function parquetSchema(columns: readonly WrittenColumn[]): SchemaElement[] {
  return [
    { name: 'schema', num_children: columns.length },
    ...columns.map(({ name, type, precision, isRequired = false }): SchemaElement => ({
      name,
      repetition_type: isRequired ? 'REQUIRED' : 'OPTIONAL',
      ...parquetType(type, precision),
    })),
  ];
}

function parquetType(type: SqlType, precision: Precision): Partial<SchemaElement> {
  switch (type) {
    case SqlType.BOOL:
      return { type: 'BOOLEAN' };
    case SqlType.TINYINT:
      return { type: 'INT32', converted_type: 'INT_8' };
    case SqlType.SMALLINT:
      return { type: 'INT32', converted_type: 'INT_16' };
    case SqlType.INT:
      return { type: 'INT32' };
    case SqlType.BIGINT:
      return { type: 'INT64' };
    case SqlType.FLOAT:
      return { type: 'FLOAT' };
    case SqlType.DOUBLE:
      return { type: 'DOUBLE' };
    case SqlType.BINARY:
    case SqlType.VARBINARY:
      return { type: 'BYTE_ARRAY' };
    case SqlType.NCHAR:
    case SqlType.JSON:
      return { type: 'BYTE_ARRAY', converted_type: 'UTF8' };
    case SqlType.TIMESTAMP:
      return {
        type: 'INT64',
        logical_type: { type: 'TIMESTAMP', isAdjustedToUTC: true, unit: UNITS[precision] },
      };
    case SqlType.UTINYINT:
      return { type: 'INT32', converted_type: 'UINT_8' };
    case SqlType.USMALLINT:
      return { type: 'INT32', converted_type: 'UINT_16' };
    case SqlType.UINT:
      return { type: 'INT32', converted_type: 'UINT_32' };
    case SqlType.UBIGINT:
      return { type: 'INT64', converted_type: 'UINT_64' };
  }
}
