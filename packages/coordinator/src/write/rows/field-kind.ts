/** The kinds of values that protocols send, and the column types that hold them. */
import { SqlType, sqlTypes, type Column, type TypeFamily } from '@tdnode/common';

/** What a field holds, named as in InfluxDB's messages. */
export type FieldKind = 'float' | 'integer' | 'unsigned' | 'boolean' | 'string';

const kinds: { readonly [F in TypeFamily]: FieldKind } = {
  bool: 'boolean',
  signed: 'integer',
  unsigned: 'unsigned',
  float: 'float',
  string: 'string',
  bytes: 'string',
  json: 'string',
  timestamp: 'integer',
};

/** The kind of a stored column's values. */
export function kindOf({ type }: Pick<Column, 'type'>): FieldKind {
  return kinds[sqlTypes[type].family];
}

/** The type of the column that is created for a new field. */
export const newColumnTypes: { readonly [K in FieldKind]: SqlType } = {
  float: SqlType.DOUBLE,
  integer: SqlType.BIGINT,
  unsigned: SqlType.UBIGINT,
  boolean: SqlType.BOOL,
  string: SqlType.BINARY,
};
