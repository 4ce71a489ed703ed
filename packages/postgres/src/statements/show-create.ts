/** `show create view` and `show create table` return text that the same session can run again. */
import { assert, vectorValue, type SqlDialect, type StopSignal } from '@tdnode/common';
import { ColumnBuilder } from '@tdnode/query';
import { printName, withPostgresStrings, type Statement } from '@tdnode/sql';
import type { SqlResult } from '@tdnode/coordinator';
import type { StatementHost } from './statement.ts';

type Cell = ReturnType<typeof vectorValue>;
type Rows = Extract<SqlResult, { kind: 'rows' }>;
type ShowCreate = Extract<Statement, { kind: 'showCreateView' | 'showCreateTable' }>;

/** Rewrites the statement in the second column of a result with one row. */
export async function inPostgresSyntax(
  result: Rows,
  statement: ShowCreate,
  host: StatementHost,
  signal: StopSignal,
): Promise<Rows> {
  const [row] = await rowsOf(result);
  const [name, sql] = row!.map(textOf) as [string, string];
  // The strings of a table are printed for both dialects.
  const dialect =
    statement.kind === 'showCreateView' ? await dialectOf(name, statement, host, signal) : 2;
  const values = [name, withPostgresStrings(sql, dialect)].map((text) => Buffer.from(text));
  const columns = result.columns.map((column, i) => ({
    ...column,
    bytes: Math.max(column.bytes, values[i]!.length),
  }));
  const vectors = columns.map(({ type }, i) => {
    const builder = new ColumnBuilder(1, type);
    builder.appendValue(values[i]!, 1);
    return builder.finish();
  });
  return { ...result, columns, batches: [{ rows: 1, columns: vectors }] };
}

async function dialectOf(
  view: string,
  { table }: ShowCreate,
  host: StatementHost,
  signal: StopSignal,
): Promise<SqlDialect> {
  const sql = table.db === undefined ? 'show views' : `show ${printName(table.db)}.views`;
  const views = await host.service.execute(Buffer.from(sql), host.context(signal));
  assert(views.kind === 'rows', 'show returns rows');
  const column = views.columns.findIndex(({ name }) => name === 'dialect');
  const row = (await rowsOf(views)).find(([name]) => textOf(name!) === view);
  return row?.[column] === 2 ? 2 : 3;
}

async function rowsOf({ batches }: Rows): Promise<Cell[][]> {
  const all: Cell[][] = [];
  for await (const { rows, columns } of batches)
    for (let row = 0; row < rows; row++)
      all.push(columns.map((vector) => vectorValue(vector, row)));
  return all;
}

function textOf(cell: Cell): string {
  return Buffer.from(cell as Uint8Array).toString();
}
