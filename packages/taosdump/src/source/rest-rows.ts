/**
 * Reads rows over REST. TDengine ends a result at `restfulRowLimit`, or at an error, and still reports
 * success. So pages continue until one is empty, and their rows are compared with a count.
 */
import { isUtf8 } from 'node:buffer';
import {
  SqlType,
  holdsNumber,
  isFloatType,
  isStringType,
  isWideType,
  typeName,
  jsonTagOf,
} from '@tdnode/common';
import type { Cell, ColumnDef } from '@tdnode/parquet';
import { printName, printTableName, quoteName } from '@tdnode/sql';
import { DumpError } from '../dump-error.ts';
import type { DumpScope } from '../format/manifest.ts';
import { isTableMissing, requireColumns, timeConditions } from '../out/table-rows.ts';
import type { TableRows, UnitQuery, UnitReading } from '../out/unit-rows.ts';
import { nulledRows } from './confirm-values.ts';
import { nearestValue } from './printed-float.ts';
import { recoverFloats } from './recover-floats.ts';
import type { RestClient } from './rest-client.ts';
import { jsonText, textOf, type RestValue } from './rest-json.ts';

/** Just below the default of `restfulRowLimit`. */
const PAGE_ROWS = 10_000;
const PAGE_BYTES = 16 << 20;

/** The rows of a file's tables. */
export async function* unitRows(
  client: RestClient,
  query: UnitQuery,
  { onGone }: UnitReading,
): AsyncGenerator<TableRows> {
  for (const table of query.tables) {
    let hasRows = false;
    try {
      for await (const page of tablePages(client, query, table)) {
        hasRows = true;
        yield page;
      }
    } catch (error) {
      // A dropped table is skipped only if none of its rows are in the file yet.
      if (!isTableMissing(error) || hasRows) throw error;
      onGone(table);
    }
  }
}

async function* tablePages(
  client: RestClient,
  { db, schema: { columns }, scope }: UnitQuery,
  table: string,
): AsyncGenerator<TableRows> {
  const name = printTableName({ db, name: table });
  const source = { db, table, time: columns[0]!.name };
  const order = client.isTdengine3 ? ' order by _c0' : '';
  const expected = await countRows(client, source, scope);
  let read = 0;
  // Each page begins with the last row of the one before. Starting one tick later could pass the
  // end time (-E), and make the range invalid.
  for (let last: bigint | undefined; ;) {
    const start = last === undefined ? scope.from : String(last);
    const from = fromClause(client, source, { from: start, to: scope.to });
    const page = await client.query(`select * from ${from}${order} limit ${pageRows(columns)}`);
    requireColumns(`${db}.${table}`, page.names, columns);
    const rows = page.rows.filter(([first]) => last === undefined || textOf(first) !== start);
    if (rows.length === 0) break;
    const cells = cellsOf(rows, columns, name);
    for (const ticks of cells[0] as bigint[]) {
      if (last !== undefined && ticks <= last)
        throw new DumpError(`the server returned the rows of ${name} out of order, at ${ticks}`);
      last = ticks;
    }
    read += rows.length;
    const range = { from: String(cells[0]![0] as bigint), to: String(last) };
    const nulled = await nulledRows(client, fromClause(client, source, range), columns, cells);
    const inexact = client.printsExactly
      ? []
      : await recoverFloats(client, { table: name, columns, rows, cells });
    const rounded = nulled.map((lost, column) => new Set([...lost, ...(inexact[column] ?? [])]));
    yield { table, count: rows.length, columns: cells, rounded };
  }
  if (read < expected && read < (await countRows(client, source, scope)))
    throw new DumpError(
      `the server returned ${read} of the ${expected} rows of ${name}; repeat the command to resume`,
    );
}

/** A table or supertable, and the name of its first column. */
export interface RowSource {
  readonly db: string;
  readonly table: string;
  readonly time: string;
}

type TimeRange = Pick<DumpScope, 'from' | 'to'>;

/** The number of rows that the server has in a range of time. */
export function countRows(
  client: RestClient,
  source: RowSource,
  range: TimeRange,
): Promise<number> {
  return count(client, `select count(*) from ${fromClause(client, source, range)}`);
}

/** The table and the conditions on its time. TDengine 3 reserves other words than TDnode, so it gets every name in quotes. */
export function fromClause(
  { isTdengine3 }: RestClient,
  { db, table, time }: RowSource,
  range: TimeRange,
): string {
  const name = isTdengine3
    ? `${quoteName(db)}.${quoteName(table)}`
    : printTableName({ db, name: table });
  const conditions = timeConditions(isTdengine3 ? '_c0' : time, range);
  return conditions.length === 0 ? name : `${name} where ${conditions.join(' and ')}`;
}

/** The result of a count. In TDengine 2, one over no rows returns no row. */
export async function count(client: RestClient, sql: string): Promise<number> {
  return Number(textOf((await client.query(sql)).rows[0]?.[0]));
}

/** The number of rows to ask for at once. */
export function pageRows(columns: readonly ColumnDef[]): number {
  const rowBytes = columns.reduce((sum, { bytes }) => sum + 4 * bytes, 0);
  return Math.min(PAGE_ROWS, Math.ceil(PAGE_BYTES / rowBytes));
}

/** Converts rows to a column of cells for each of `columns`. `table` is for errors. */
export function cellsOf(
  rows: readonly (readonly RestValue[])[],
  columns: readonly ColumnDef[],
  table: string,
): Cell[][] {
  return columns.map(({ name, type }, c) =>
    rows.map((row) => {
      const cell = cellOf(row[c] ?? null, type);
      if (cell !== undefined) return cell;
      const hint = type === SqlType.NCHAR ? "; the server's charset must be UTF-8" : '';
      throw new DumpError(
        `${table}, ${printName(name)}: "${textOf(row[c])}" is not a valid ${typeName(type)}${hint}`,
      );
    }),
  );
}

function cellOf(value: RestValue, type: SqlType): Cell | undefined {
  if (value === null) return null;
  if (type === SqlType.JSON) {
    const json = jsonTagOf(value instanceof Buffer ? value : Buffer.from(jsonText(value)));
    return json.reason === undefined ? json.value : undefined;
  }
  if (type === SqlType.VARBINARY)
    return /^(?:[\da-f]{2})*$/i.test(textOf(value)) ? Buffer.from(textOf(value), 'hex') : undefined;
  if (isStringType(type))
    return value instanceof Buffer && (type === SqlType.BINARY || isUtf8(value))
      ? value
      : undefined;
  if (type === SqlType.BOOL && typeof value === 'boolean') return value;
  if (typeof value !== 'string') return undefined;
  if (isFloatType(type)) return nearestValue(value, type);
  if (!/^-?\d+$/.test(value)) return undefined;
  if (type === SqlType.BOOL) return value !== '0';
  if (!isWideType(type)) return Number(value);
  // TDengine 3 can store the two integers that stand for NULL here, and its survey reports them.
  const integer = BigInt(value);
  return type === SqlType.TIMESTAMP || holdsNumber(type, integer, 'identical') ? integer : null;
}
