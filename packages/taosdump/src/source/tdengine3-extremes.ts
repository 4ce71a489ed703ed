/** TDengine 3's integers have their whole range, whereas TDnode may use one value of a type for NULL. */
import { SqlType, holdsNumber, sqlTypes, typeName } from '@tdnode/common';
import type { ColumnDef } from '@tdnode/parquet';
import { quoteName } from '@tdnode/sql';
import type { DumpScope, TableSchemaDef } from '../format/manifest.ts';
import type { RestClient } from './rest-client.ts';
import { textOf, type RestValue } from './rest-json.ts';
import { fromClause } from './rest-rows.ts';
import { tagRows } from './tdengine3-lists.ts';

const WIDER: ReadonlyMap<SqlType, SqlType> = new Map([
  [SqlType.TINYINT, SqlType.SMALLINT],
  [SqlType.SMALLINT, SqlType.INT],
  [SqlType.INT, SqlType.BIGINT],
  [SqlType.UTINYINT, SqlType.USMALLINT],
  [SqlType.USMALLINT, SqlType.UINT],
  [SqlType.UINT, SqlType.UBIGINT],
]);

/** A schema whose types hold the stored values, as far as any type does. */
export interface FittedSchema {
  readonly schema: TableSchemaDef;
  /** One line for each field that is widened. */
  readonly changes: readonly string[];
  /** One line for each field that loses a value. */
  readonly losses: readonly string[];
}

/** Looks for the values that TDnode's types lack, and widens the fields that have one. */
export async function fitExtremes(
  client: RestClient,
  db: string,
  schema: TableSchemaDef,
  scope: DumpScope,
): Promise<FittedSchema> {
  const found = new Set([
    ...(await columnsWithExtreme(client, db, schema, scope)),
    ...(await tagsWithExtreme(client, db, schema)),
  ]);
  const changes: string[] = [];
  const losses: string[] = [];
  const fit = (field: ColumnDef): ColumnDef => {
    if (!found.has(field)) return field;
    const has = `${field.name} of ${db}.${schema.name} has the value ${extremeOf(field)}`;
    const type = WIDER.get(field.type);
    if (type === undefined) losses.push(`${has}, which becomes NULL`);
    else changes.push(`${has}, and becomes ${typeName(type)} to hold it`);
    return type === undefined ? field : { ...field, type, bytes: 2 * field.bytes };
  };
  return {
    schema: { ...schema, columns: schema.columns.map(fit), tags: schema.tags.map(fit) },
    changes,
    losses,
  };
}

/** The value of an integer field that TDnode cannot store, if there is one. */
function extremeOf({ type, bytes }: ColumnDef): bigint | undefined {
  const { family } = sqlTypes[type];
  if (family !== 'signed' && family !== 'unsigned') return undefined;
  const values = 2n ** BigInt(8 * bytes);
  const extreme = family === 'signed' ? -values / 2n : values - 1n;
  return holdsNumber(type, extreme, 'identical') ? undefined : extreme;
}

function isExtreme(value: RestValue | undefined, field: ColumnDef): boolean {
  return textOf(value) === String(extremeOf(field));
}

async function columnsWithExtreme(
  client: RestClient,
  db: string,
  { name, columns }: TableSchemaDef,
  scope: DumpScope,
): Promise<ColumnDef[]> {
  const integers = columns.filter((column) => extremeOf(column) !== undefined);
  if (integers.length === 0) return [];
  const items = integers.map(
    (one) => `${extremeOf(one)! < 0n ? 'min' : 'max'}(${quoteName(one.name)})`,
  );
  const from = fromClause(client, { db, table: name, time: columns[0]!.name }, scope);
  const { rows } = await client.query(`select ${items.join(', ')} from ${from}`);
  return integers.filter((column, i) => isExtreme(rows[0]?.[i], column));
}

async function tagsWithExtreme(
  client: RestClient,
  db: string,
  { name, tags }: TableSchemaDef,
): Promise<ColumnDef[]> {
  const integers = tags.filter((tag) => extremeOf(tag) !== undefined);
  if (integers.length === 0) return [];
  const rows = await tagRows(client, { db, name }, integers);
  return integers.filter((tag, i) => rows.some((row) => isExtreme(row[i + 1], tag)));
}
