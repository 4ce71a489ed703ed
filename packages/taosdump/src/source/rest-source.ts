/**
 * A running TDengine 2.x as the source of a dump. Its REST API ends a result at `restfulRowLimit`, or at an error, and still reports
 * success. So pages continue until one is empty, and their rows are compared with a count.
 */
import { isUtf8 } from 'node:buffer';
import {
  SqlType,
  isFloatType,
  isStringType,
  isWideType,
  typeName,
  jsonTagOf,
} from '@tdnode/common';
import type { Cell, ColumnDef } from '@tdnode/parquet';
import { printName, printTableName } from '@tdnode/sql';
import { UnreachableTables } from '../catalog/unreachable-tables.ts';
import { DumpError } from '../dump-error.ts';
import type { TableSchemaDef } from '../format/manifest.ts';
import {
  isTableMissing,
  requireColumns,
  timeConditions,
  type Children,
} from '../out/table-rows.ts';
import type { TableRows, UnitQuery, UnitReading } from '../out/unit-rows.ts';
import type { DumpSource } from './dump-source.ts';
import { nearestValue } from './printed-float.ts';
import { recoverFloats, roundedRows } from './recover-floats.ts';
import { RestCatalog, truncatedListError, searchByName } from './rest-catalog.ts';
import { textOf, type RestClient } from './rest-client.ts';
import { jsonText, type RestValue } from './rest-json.ts';

/** Just below the default of `restfulRowLimit`. */
const PAGE_ROWS = 10_000;
const PAGE_BYTES = 16 << 20;

const NOTES = [
  'over REST, TDengine turns infinities and NaN into NULL, ends strings at a zero byte, and rounds FLOAT tags to 5 decimals and DOUBLE tags to 9; values that may be rounded are counted',
  'users, continuous queries and rollups are not dumped over REST',
];

/** Reads schemas, tags and rows through a REST client. */
export function restSource(client: RestClient): DumpSource {
  return {
    catalog: new RestCatalog(client),
    notes: NOTES,
    findUnreachable: () => Promise.resolve(new UnreachableTables()),
    childTables: (db, schema) => childTables(client, db, schema),
    unitRows: (query, reading) => unitRows(client, query, reading),
    listStatements: () => Promise.resolve({ statements: [], isOldServer: false }),
    dumpUsers: () => Promise.resolve(undefined),
    close: () => client.close(),
  };
}

async function* childTables(
  client: RestClient,
  db: string,
  { name, tags }: TableSchemaDef,
): AsyncGenerator<Children> {
  const supertable = printTableName({ db, name });
  const select = `select tbname, ${tags.map((tag) => printName(tag.name)).join(', ')} from ${supertable}`;
  const found = new Map<string, readonly RestValue[]>();
  const fetch = async (clause: string): Promise<number> => {
    const { rows } = await client.query(`${select} ${clause}`);
    for (const [table, ...values] of rows) found.set(textOf(table), values);
    return rows.length;
  };
  const countSql = `select count(tbname) from ${supertable}`;
  const expected = await count(client, countSql);
  const isDone = (): boolean => found.size >= expected;
  const size = pageRows(tags);
  const limit = await fetch(`limit ${size}`);
  for (let offset = limit, known = 0; found.size > known && !isDone();) {
    known = found.size;
    offset += await fetch(`limit ${size} offset ${offset}`);
  }
  // Tags come in no defined order, so offsets can miss tables.
  const like = (pattern: string): Promise<number> =>
    fetch(`where tbname like '${pattern}' limit ${size}`);
  await searchByName(like, Math.max(limit, 1), isDone);
  if (!isDone() && found.size < (await count(client, countSql)))
    throw truncatedListError(`of the ${expected} child tables of ${supertable}`, found.size);
  const rows = [...found.values()];
  // TDengine refuses arithmetic on tags, so their digits cannot be recovered like those of columns.
  const rounded = client.isTdnode ? [] : roundedRows({ columns: tags, rows });
  yield { names: [...found.keys()], tags: cellsOf(rows, tags, supertable), rounded };
}

async function* unitRows(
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
      // Rows that are in the file already cannot be taken back.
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
  const time = columns[0]!.name;
  const from = (start: string | undefined): string => {
    const conditions = timeConditions(time, { from: start, to: scope.to });
    return conditions.length === 0 ? name : `${name} where ${conditions.join(' and ')}`;
  };
  const countSql = `select count(*) from ${from(scope.from)}`;
  const expected = await count(client, countSql);
  let read = 0;
  // Each page begins with the last row of the one before, which keeps the time range valid at the end of -E.
  for (let last: bigint | undefined; ;) {
    const start = last === undefined ? scope.from : String(last);
    const page = await client.query(`select * from ${from(start)} limit ${pageRows(columns)}`);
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
    // TDnode prints as many digits as a value needs.
    const rounded = client.isTdnode
      ? []
      : await recoverFloats(client, { table: name, columns, rows, cells });
    yield { table, count: rows.length, columns: cells, rounded };
  }
  if (read < expected && read < (await count(client, countSql)))
    throw new DumpError(
      `the server returned ${read} of the ${expected} rows of ${name}; repeat the command to resume`,
    );
}

/** A count over no rows returns no row. */
async function count(client: RestClient, sql: string): Promise<number> {
  return Number(textOf((await client.query(sql)).rows[0]?.[0]));
}

function pageRows(columns: readonly ColumnDef[]): number {
  const rowBytes = columns.reduce((sum, { bytes }) => sum + 4 * bytes, 0);
  return Math.min(PAGE_ROWS, Math.ceil(PAGE_BYTES / rowBytes));
}

function cellsOf(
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
  return isWideType(type) ? BigInt(value) : Number(value);
}
