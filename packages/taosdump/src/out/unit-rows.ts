/**
 * Reads the rows of a file's tables, table by table. Small child tables are queried in groups,
 * since a statement costs more than their rows; large ones are queried individually. Either way,
 * each table is read by one cursor, and so is a snapshot.
 */
import { collectRows, type SqlClient } from '@tdnode/client';
import { SqlType } from '@tdnode/common';
import { cellsOf, type Cell, type ColumnDef } from '@tdnode/parquet';
import { printName, printTableName } from '@tdnode/sql';
import type { DumpScope, TableSchemaDef } from '../format/manifest.ts';
import {
  isTableMissing,
  tableRows,
  tbnameOperand,
  timeConditions,
  type Rows,
} from './table-rows.ts';

/** Tables with at most this many rows are grouped. */
const SMALL_ROWS = 2_000;
/** A group is buffered in memory, so it is limited in both rows and bytes. */
const MAX_GROUP_ROWS = 100_000;
const MAX_GROUP_BYTES = 32 << 20;
/** Maximum UTF-8 bytes per character. */
const CHARACTER_BYTES = 4;
/**
 * Maximum names per statement, at most 200 KB. The server scans all table names for each statement,
 * so fewer statements are better.
 */
const MAX_GROUP_TABLES = 1000;

/** The tables and time range to read for one file. */
export interface UnitQuery {
  readonly db: string;
  readonly schema: TableSchemaDef;
  readonly tables: readonly string[];
  readonly scope: Pick<DumpScope, 'from' | 'to'>;
}

/** Some rows of a table; all rows of a table come before those of the next. */
export interface TableRows extends Rows {
  readonly table: string;
}

/** How a file's tables are read. */
export interface UnitReading {
  /** Selects the dnode to try first. */
  readonly dnodeIndex: number;
  readonly onGone: (table: string) => void;
}

/**
 * Yields the rows of a file's tables. A table found to be dropped is reported to `onGone` and
 * skipped.
 */
export async function* unitRows(
  client: SqlClient,
  query: UnitQuery,
  { dnodeIndex, onGone }: UnitReading,
): AsyncGenerator<TableRows> {
  const { db, schema, scope, tables } = query;
  const { columns } = schema;
  const isAlone = schema.kind === 'normal' || tables.length === 1;
  const { together, alone } = isAlone
    ? { together: [], alone: tables }
    : bySize(tables, await rowCounts(client, query, dnodeIndex), maxGroupRows(columns));
  for (const group of together) yield* groupRows(client, { ...query, tables: group }, dnodeIndex);
  for (const table of alone) {
    try {
      for await (const rows of tableRows(client, { db, table, columns, scope }, dnodeIndex)) {
        yield { table, ...rows };
      }
    } catch (error) {
      if (!isTableMissing(error)) throw error;
      onGone(table);
    }
  }
}

/** Partitions tables into groups of small ones, and large ones to read individually. */
export function bySize(
  tables: readonly string[],
  counts: ReadonlyMap<string, number>,
  maxRows: number,
): { readonly together: readonly (readonly string[])[]; readonly alone: readonly string[] } {
  const together: string[][] = [];
  const alone: string[] = [];
  let rows = 0;
  for (const table of tables) {
    const count = counts.get(table) ?? 0;
    if (count > Math.min(SMALL_ROWS, maxRows)) {
      alone.push(table);
      continue;
    }
    const group = together.at(-1);
    if (group !== undefined && group.length < MAX_GROUP_TABLES && rows + count <= maxRows) {
      group.push(table);
      rows += count;
    } else {
      together.push([table]);
      rows = count;
    }
  }
  return { together, alone };
}

/** Returns the maximum rows of a group, from the declared row width. */
function maxGroupRows(columns: readonly ColumnDef[]): number {
  const width = columns.reduce(
    (sum, { type, bytes }) => sum + (type === SqlType.NCHAR ? CHARACTER_BYTES * bytes : bytes),
    0,
  );
  return Math.min(MAX_GROUP_ROWS, Math.floor(MAX_GROUP_BYTES / width));
}

/** Returns the row count of each non-empty table. */
async function rowCounts(
  client: SqlClient,
  query: UnitQuery,
  dnodeIndex: number,
): Promise<ReadonlyMap<string, number>> {
  const counts = new Map<string, number>();
  for (let from = 0; from < query.tables.length; from += MAX_GROUP_TABLES) {
    const tables = query.tables.slice(from, from + MAX_GROUP_TABLES);
    const sql = `select count(*) from ${where({ ...query, tables })} group by tbname`;
    const { rows } = await collectRows(await client.execute(sql, { dnodeIndex }));
    for (const [count, table] of rows) counts.set(String(table), Number(count));
  }
  return counts;
}

/** Reads a group of small tables with one query, and yields their rows table by table. */
async function* groupRows(
  client: SqlClient,
  query: UnitQuery,
  dnodeIndex: number,
): AsyncGenerator<TableRows> {
  const { columns } = query.schema;
  const names = columns.map(({ name }) => printName(name)).join(', ');
  const sql = `select tbname, ${names} from ${where(query)}`;
  const result = await client.execute(sql, { dnodeIndex });
  if (result.kind !== 'rows') return;
  const found = new Map<string, Cell[][]>();
  const wanted = [{ name: 'tbname', type: SqlType.BINARY, bytes: 0 }, ...columns];
  for await (const batch of result.batches) {
    sortInto(found, cellsOf(batch, wanted), columns);
  }
  for (const [table, cells] of found) yield { table, count: cells[0]!.length, columns: cells };
}

const decoder = new TextDecoder();

/** Adds rows to their tables; the first column of `cells` names them. */
function sortInto(
  found: Map<string, Cell[][]>,
  [names, ...cells]: readonly (readonly Cell[])[],
  columns: readonly ColumnDef[],
): void {
  names!.forEach((name, i) => {
    const table = decoder.decode(name as Uint8Array);
    let into = found.get(table);
    if (into === undefined) found.set(table, (into = columns.map(() => [])));
    for (let c = 0; c < into.length; c++) into[c]!.push(cells[c]![i]!);
  });
}

function where({ db, schema, tables, scope }: UnitQuery): string {
  const names = tables.map(tbnameOperand).join(',');
  const conditions = [`tbname in (${names})`, ...timeConditions(schema.columns[0]!.name, scope)];
  return `${printTableName({ db, name: schema.name })} where ${conditions.join(' and ')}`;
}
