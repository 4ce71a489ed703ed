/** PostgreSQL's types, as its protocol announces them and its catalog lists them. */
import type { LogicalType } from './logical-type.ts';
import { SqlType, isTextType } from './sql-type.ts';

/** A row of `pg_type`. */
export interface PostgresType {
  /** `typname`, such as `int4`. */
  readonly name: PostgresTypeName;
  readonly oid: number;
  /** The oid of the array of this type, whose name is `_` and this type's name. */
  readonly arrayOid: number;
  /** The bytes of a value, or -1 if they vary. */
  readonly length: number;
  /** As `format_type` prints it, such as `integer`. */
  readonly sqlName: string;
  /** `typcategory`. */
  readonly category: string;
}

const table = {
  bool: [16, 1000, 1, 'boolean', 'B'],
  bytea: [17, 1001, -1, 'bytea', 'U'],
  char: [18, 1002, 1, '"char"', 'Z'],
  name: [19, 1003, 64, 'name', 'S'],
  int8: [20, 1016, 8, 'bigint', 'N'],
  int2: [21, 1005, 2, 'smallint', 'N'],
  int4: [23, 1007, 4, 'integer', 'N'],
  text: [25, 1009, -1, 'text', 'S'],
  oid: [26, 1028, 4, 'oid', 'N'],
  json: [114, 199, -1, 'json', 'U'],
  float4: [700, 1021, 4, 'real', 'N'],
  float8: [701, 1022, 8, 'double precision', 'N'],
  bpchar: [1042, 1014, -1, 'character', 'S'],
  varchar: [1043, 1015, -1, 'character varying', 'S'],
  date: [1082, 1182, 4, 'date', 'D'],
  time: [1083, 1183, 8, 'time without time zone', 'D'],
  timestamp: [1114, 1115, 8, 'timestamp without time zone', 'D'],
  timestamptz: [1184, 1185, 8, 'timestamp with time zone', 'D'],
  interval: [1186, 1187, 16, 'interval', 'T'],
  numeric: [1700, 1231, -1, 'numeric', 'N'],
  uuid: [2950, 2951, 16, 'uuid', 'U'],
  jsonb: [3802, 3807, -1, 'jsonb', 'U'],
} as const;

/** The `typname` of a supported type. */
export type PostgresTypeName = keyof typeof table;

/** The types of results and parameters, by name. */
export const postgresTypes = Object.fromEntries(
  Object.entries(table).map(([name, [oid, arrayOid, length, sqlName, category]]) => [
    name,
    { name, oid, arrayOid, length, sqlName, category },
  ]),
) as { readonly [N in PostgresTypeName]: PostgresType };

const byOid = new Map<number, PostgresType>();
for (const type of Object.values(postgresTypes)) byOid.set(type.oid, type).set(type.arrayOid, type);

/** The type with this oid, or the type of the items of the array with this oid. */
export function postgresTypeByOid(oid: number): PostgresType | undefined {
  return byOid.get(oid);
}

const names: { readonly [T in SqlType]: PostgresTypeName } = {
  [SqlType.BOOL]: 'bool',
  [SqlType.TINYINT]: 'int2',
  [SqlType.SMALLINT]: 'int2',
  [SqlType.INT]: 'int4',
  [SqlType.BIGINT]: 'int8',
  [SqlType.FLOAT]: 'float4',
  [SqlType.DOUBLE]: 'float8',
  [SqlType.BINARY]: 'varchar',
  [SqlType.TIMESTAMP]: 'timestamptz',
  [SqlType.NCHAR]: 'varchar',
  [SqlType.UTINYINT]: 'int2',
  [SqlType.USMALLINT]: 'int4',
  [SqlType.UINT]: 'int8',
  [SqlType.UBIGINT]: 'numeric',
  [SqlType.JSON]: 'json',
  [SqlType.VARBINARY]: 'bytea',
};

/** The narrowest PostgreSQL type that holds all values of a type. A numeric has that of its storage. */
export function postgresTypeOf(type: SqlType, logical?: LogicalType): PostgresType {
  const isStored = logical === undefined || logical === 'numeric' || logical === 'unknown';
  return postgresTypes[isStored ? names[type] : logical];
}

/** PostgreSQL adds the size of a value's header to a type modifier. */
const HEADER_BYTES = 4;
const UBIGINT_DIGITS = 20;

/** The `atttypmod` of a column: that of `varchar(width)` or `numeric(20,0)`, or -1 for none. */
export function postgresTypmod(type: SqlType, width: number): number {
  if (type === SqlType.UBIGINT) return (UBIGINT_DIGITS << 16) + HEADER_BYTES;
  return isTextType(type) && width > 0 ? width + HEADER_BYTES : -1;
}
