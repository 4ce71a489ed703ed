/** TDengine 3's 64-bit integers have their whole range, whereas TDnode uses one value of each for NULL. */
import { holdsNumber, sqlTypes } from '@tdnode/common';
import type { ColumnDef } from '@tdnode/parquet';
import { quoteName } from '@tdnode/sql';
import type { DumpScope, TableSchemaDef } from '../format/manifest.ts';
import type { RestClient } from './rest-client.ts';
import { textOf, type RestValue } from './rest-json.ts';
import { fromClause } from './rest-rows.ts';
import { tagRows } from './tdengine3-lists.ts';

/** Returns one line for each field that has such a value, which becomes NULL. */
export async function lostExtremes(
  client: RestClient,
  db: string,
  schema: TableSchemaDef,
  scope: DumpScope,
): Promise<string[]> {
  const fields = [
    ...(await columnsWithExtreme(client, db, schema, scope)),
    ...(await tagsWithExtreme(client, db, schema)),
  ];
  return fields.map(
    (field) =>
      `${field.name} of ${db}.${schema.name} has the value ${extremeOf(field)}, which becomes NULL`,
  );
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
