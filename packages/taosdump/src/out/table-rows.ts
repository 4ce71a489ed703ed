/**
 * Reads a table's rows from the cluster in time order. A select of one table uses one cursor, which
 * sees only the rows that existed when it was opened, so the result is a snapshot of the table.
 */
import { collectRows, type SqlClient } from '@tdnode/client';
import { ErrorCode, TaosError } from '@tdnode/common';
import { cellsOf, type Cell, type ColumnDef } from '@tdnode/parquet';
import { printName, printTableName } from '@tdnode/sql';
import { UnreachableTables } from '../catalog/unreachable-tables.ts';
import { DumpError } from '../dump-error.ts';
import type { DumpScope, TableSchemaDef } from '../format/manifest.ts';
import type { RoundedRows } from './rounded-values.ts';

/** Rows of a table as columns of cells. */
export interface Rows {
  readonly count: number;
  readonly columns: readonly (readonly Cell[])[];
  readonly rounded?: RoundedRows;
}

/** The table, columns and time range to read. */
export interface TableQuery {
  readonly db: string;
  readonly table: string;
  readonly columns: readonly ColumnDef[];
  readonly scope: Pick<DumpScope, 'from' | 'to'>;
}

/** Yields a table's rows batch by batch. `dnodeIndex` selects the dnode to try first. */
export async function* tableRows(
  client: SqlClient,
  { db, table, columns, scope }: TableQuery,
  dnodeIndex: number,
): AsyncGenerator<Rows> {
  const conditions = timeConditions(columns[0]!.name, scope);
  const sql = `select * from ${printTableName({ db, name: table })}${conditions.length === 0 ? '' : ` where ${conditions.join(' and ')}`}`;
  const result = await client.execute(sql, { dnodeIndex });
  if (result.kind !== 'rows') throw new DumpError(`${sql} was answered without rows`);
  requireColumns(
    `${db}.${table}`,
    result.columns.map(({ name }) => name),
    columns,
  );
  for await (const batch of result.batches) {
    yield { count: batch.rows, columns: cellsOf(batch, columns) };
  }
}

/** Throws DumpError unless a result has the columns that the table had when the dump began. */
export function requireColumns(
  table: string,
  names: readonly string[],
  columns: readonly ColumnDef[],
): void {
  if (names.length === columns.length && columns.every(({ name }, i) => names[i] === name)) return;
  throw new DumpError(
    `the columns of ${table} are ${names.join(', ')}, they were ${columns.map(({ name }) => name).join(', ')} ` +
      'when the dump began; start a new dump',
  );
}

/** Maximum table names per statement. */
const NAMES_PER_STATEMENT = 1000;

/** Child tables, and a column of cells for each tag. */
export interface Children {
  readonly names: readonly string[];
  readonly tags: readonly Cell[][];
  readonly rounded?: RoundedRows;
}

/**
 * Yields the child tables of a supertable with their tags. If some are unreachable, the others are
 * queried by name.
 */
export async function* childTables(
  client: SqlClient,
  db: string,
  schema: Pick<TableSchemaDef, 'name' | 'tags'>,
  lost = new UnreachableTables(),
): AsyncGenerator<Children> {
  if (!lost.hasAny(db)) {
    yield* childrenWhere(client, db, schema, '');
    return;
  }
  const { columns, rows } = await collectRows(await client.execute(`show ${printName(db)}.tables`));
  const [table, supertable] = ['table_name', 'stable_name'].map((columnName) =>
    columns.findIndex((column) => column.name.toLowerCase() === columnName),
  );
  const reachable = rows
    .filter((row) => row[supertable!] === schema.name && !lost.has(db, String(row[table!])))
    .map((row) => tbnameOperand(String(row[table!])));
  for (let from = 0; from < reachable.length; from += NAMES_PER_STATEMENT) {
    const names = reachable.slice(from, from + NAMES_PER_STATEMENT).join(',');
    yield* childrenWhere(client, db, schema, ` where tbname in (${names})`);
  }
}

/** The values of the given tags, by child table. */
export async function readTags(
  client: SqlClient,
  db: string,
  schema: Pick<TableSchemaDef, 'name' | 'tags'>,
): Promise<ReadonlyMap<string, readonly Cell[]>> {
  const found = new Map<string, readonly Cell[]>();
  for await (const { names, tags } of childTables(client, db, schema))
    names.forEach((name, i) =>
      found.set(
        name,
        tags.map((cells) => cells[i] ?? null),
      ),
    );
  return found;
}

async function* childrenWhere(
  client: SqlClient,
  db: string,
  { name, tags }: Pick<TableSchemaDef, 'name' | 'tags'>,
  where: string,
): AsyncGenerator<Children> {
  const words = ['tbname', ...tags.map((tag) => printName(tag.name))].join(', ');
  const result = await client.execute(
    `select ${words} from ${printTableName({ db, name })}${where}`,
  );
  if (result.kind !== 'rows') return;
  const decoder = new TextDecoder();
  for await (const batch of result.batches) {
    const cells = cellsOf(batch, [
      { name: 'tbname', type: result.columns[0]!.type, bytes: 0 },
      ...tags,
    ]);
    yield {
      names: cells[0]!.map((one) => decoder.decode(one as Uint8Array)),
      tags: cells.slice(1),
    };
  }
}

/** Whether an error means that the table does not exist. */
export function isTableMissing(error: unknown): boolean {
  return (
    error instanceof TaosError &&
    (error.code === ErrorCode.MND_INVALID_TABLE_NAME ||
      error.code === ErrorCode.TSC_INVALID_TABLE_NAME)
  );
}

/**
 * Formats a table name for `tbname in (…)`. A name that needs backquotes keeps them, since a string
 * literal would also match its lower-case form.
 */
export function tbnameOperand(name: string): string {
  const printed = printName(name);
  return printed === name ? `'${name}'` : printed;
}

/** Returns a dump's time bounds as conditions on the timestamp column. */
export function timeConditions(
  timeColumn: string,
  { from, to }: Pick<DumpScope, 'from' | 'to'>,
): readonly string[] {
  const time = printName(timeColumn);
  return [
    ...(from === undefined ? [] : [`${time} >= ${literal(from)}`]),
    ...(to === undefined ? [] : [`${time} <= ${literal(to)}`]),
  ];
}

function literal(time: string): string {
  return /^-?\d+$/.test(time) ? time : `'${time.replaceAll("'", '')}'`;
}
