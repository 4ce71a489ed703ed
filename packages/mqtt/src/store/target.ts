/** A database, and the user whose rights apply there. */
import { assert, vectorValue } from '@tdnode/common';
import type { DataService, GeneratedSqlContext } from '@tdnode/coordinator';
import { printStatement, type SelectStatement } from '@tdnode/sql';

/** Where a source writes. */
export interface Target {
  readonly data: DataService;
  readonly db: string;
  readonly user: string;
}

/** The context of the statements that a source runs by itself. */
export function contextOf(user: string): GeneratedSqlContext {
  return {
    user,
    password: '',
    pathDb: undefined,
    dialect: 3,
    signal: undefined,
    clientAddress: 'mqtt',
  };
}

/** A value of a result. */
export type Cell = string | number | bigint | null;

/** The rows of a query. Throws TaosError. */
export async function* selectRows(
  { data, user }: Target,
  select: SelectStatement,
): AsyncGenerator<Cell[]> {
  const result = await data.executeParsed(select, printStatement(select), contextOf(user));
  assert(result.kind === 'rows', 'a select returns rows');
  for await (const { rows, columns } of result.batches)
    for (let row = 0; row < rows; row++)
      yield columns.map((column) => {
        const value = vectorValue(column, row);
        return value instanceof Uint8Array ? Buffer.from(value).toString() : value;
      });
}
