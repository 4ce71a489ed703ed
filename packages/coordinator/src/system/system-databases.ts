/**
 * `information_schema`, `performance_schema` and `pg_catalog`. A query's rows are built from
 * what `show` returns to its user. A real database of the same name hides the system database.
 */
import { SqlType, traitsOf, type Account } from '@tdnode/common';
import type { MnodeService, Session } from '@tdnode/contracts';
import { QueryMemory, type Listing } from '@tdnode/query';
import {
  columnNamesOf,
  leadingRowsOf,
  readsOneTable,
  soleCondition,
  type SelectStatement,
} from '@tdnode/sql';
import { forWholeDatabases, mnodeFor } from '../access/user-tables.ts';
import { afterProgress } from '../statements/partial-failure.ts';
import { addedPerformanceTables, addedTables } from './added-tables.ts';
import { cardinalityTables } from './cardinality.ts';
import { catalogTables } from './catalog-tables.ts';
import { clusterTables, performanceTables } from './cluster-tables.ts';
import { Narrowing } from './narrowing.ts';
import { pgCatalog } from './postgres/pg-catalog.ts';
import { recordedPerformanceTables, recordedTables } from './recorded-tables.ts';
import { standardTables } from './standard-tables.ts';
import type { Cell, Scan, SystemColumn, SystemTable } from './system-table.ts';

type Tables = Pick<ReadonlyMap<string, SystemTable>, 'get'>;

const DATABASES: ReadonlyMap<string, Tables> = new Map<string, Tables>([
  ['pg_catalog', pgCatalog],
  [
    'information_schema',
    new Map(
      Object.entries({
        ...catalogTables,
        ...cardinalityTables,
        ...clusterTables,
        ...standardTables,
      }),
    ),
  ],
  ['performance_schema', new Map(Object.entries(performanceTables))],
]);

/** The tables that replace those in dialect 3.3, or that only it has. */
const RECORDED: ReadonlyMap<string, Tables> = new Map([
  ['information_schema', new Map(Object.entries({ ...recordedTables, ...addedTables }))],
  [
    'performance_schema',
    new Map(Object.entries({ ...recordedPerformanceTables, ...addedPerformanceTables })),
  ],
]);

/** The heap overhead of a row and of each cell, excluding string contents. */
const ROW_BYTES = 32;
const CELL_BYTES = 12;
const REPEATED_ROW_BYTES = 16;

/** The dependencies for reading system tables. */
export interface ListingEnvironment extends Pick<Scan, 'vnodes' | 'views' | 'select'> {
  readonly mnode: MnodeService;
  readonly memoryBudgetBytes: number;
  readonly needsOnlyColumns?: true;
}

/** Whether this is the name of a system database. */
export function isSystemDatabase(name: string): boolean {
  return DATABASES.has(name);
}

/**
 * Returns the rows of a system table that a statement may need, or undefined if there is no such
 * table. Throws QRY_NOT_ENOUGH_BUFFER if they exceed the query's memory.
 */
export async function readListing(
  { db, name }: { readonly db: string; readonly name: string },
  statement: SelectStatement,
  session: Session,
  environment: ListingEnvironment,
  account: Account,
): Promise<Listing | undefined> {
  const recorded = traitsOf(session.dialect).hasRecordedCatalog ? RECORDED.get(db) : undefined;
  const table = recorded?.get(name) ?? DATABASES.get(db)?.get(name);
  if (table === undefined) return undefined;
  const { vnodes, views, select, memoryBudgetBytes, needsOnlyColumns } = environment;
  const used = columnNamesOf(statement);
  const needs = (column: string): boolean => used.has(column) || used.has('*');
  const memory = new QueryMemory(memoryBudgetBytes, account);
  const rows: Cell[][] = [];
  const columns = table.columns.filter(
    (column, i) => !table.isPruned || i === 0 || needs(column.name),
  );
  const listed = columns.map(({ from: _from, fallback: _fallback, ...column }) => column);
  if (needsOnlyColumns) return { columns: listed, rows };
  const narrowing = new Narrowing(soleCondition(statement));
  const user = await environment.mnode.user(session.user);
  const mnodeWith: Scan['mnodeWith'] = (right) =>
    user.tableGrants === undefined
      ? forWholeDatabases(environment.mnode)
      : mnodeFor(environment.mnode, user.name, right);
  const services = { mnode: mnodeWith('any'), mnodeWith, vnodes, views, select };
  const scan = { ...services, user, session, statement, narrowing, needs };
  const isExact = narrowing.isExactFor(columns.map((column) => column.name));
  const enoughRows = (isExact ? leadingRowsOf(statement) : undefined) ?? Infinity;
  const unused = unusedColumns(columns, statement);
  for await (const page of table.pages(scan)) {
    let bytes = 0;
    for (const row of page) {
      const cells = columns.map(({ from, fallback = null }) => row[from] ?? fallback);
      if (!columns.every((column, i) => narrowing.allows(column.name, cells[i]))) continue;
      for (const at of unused) cells[at] = null;
      // Equal consecutive rows share one array. For `count(*)`, where only the timestamps are left,
      // that is one array for all tables that were created together.
      const previous = rows.at(-1);
      const isRepeated = previous?.every((cell, at) => cell === cells[at]) === true;
      bytes += isRepeated ? REPEATED_ROW_BYTES : bytesOf(cells);
      rows.push(isRepeated ? previous : cells);
    }
    const refusal = memory.add(bytes);
    if (refusal !== undefined)
      throw afterProgress(
        refusal,
        `${db}.${name} has at least ${rows.length} rows; compare db_name, stable_name or table_name with strings, directly on that table, to read fewer`,
      );
    if (rows.length >= enoughRows) break;
    if (account.isDue()) await account.pause();
  }
  return { columns: listed, rows };
}

/** The positions of the columns whose values cannot affect the result. */
function unusedColumns(columns: readonly SystemColumn[], statement: SelectStatement): number[] {
  const named = new Set(Array.from(columnNamesOf(statement), (name) => name.toLowerCase()));
  // A join may use columns that the statement does not name, so it keeps all. Timestamps are always
  // kept, because a window may use them without naming them.
  if (!readsOneTable(statement) || named.has('*')) return [];
  return columns.flatMap(({ name, type }, at) =>
    named.has(name.toLowerCase()) || type === SqlType.TIMESTAMP ? [] : at,
  );
}

function bytesOf(cells: readonly Cell[]): number {
  let bytes = ROW_BYTES;
  for (const cell of cells) bytes += CELL_BYTES + (typeof cell === 'string' ? cell.length : 0);
  return bytes;
}
