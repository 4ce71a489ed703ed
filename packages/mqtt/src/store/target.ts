/** A database, and the user whose rights apply there. */
import { vectorValue, type SqlDialect } from '@tdnode/common';
import type { DataService, GeneratedSqlContext } from '@tdnode/coordinator';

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
  sql: string,
  dialect: SqlDialect = 3,
): AsyncGenerator<Cell[]> {
  const { batches } = await data.query(sql, { ...contextOf(user), dialect });
  for await (const { rows, columns } of batches)
    for (let row = 0; row < rows; row++)
      yield columns.map((column) => {
        const value = vectorValue(column, row);
        return value instanceof Uint8Array ? Buffer.from(value).toString() : value;
      });
}
