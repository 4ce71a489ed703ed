/** Binds values in the client, for subscriptions, whose requests take only text. */
import { TaosError } from '@tdnode/common';
import { NetworkError } from '@tdnode/contracts';
import { BoundStatement, printTableName, type BoundValue, type NameCatalog } from '@tdnode/sql';
import { collectRows } from '../sql/collect-rows.ts';
import { isOutcomeUnknown } from '../sql/failover.ts';
import type { SqlClient } from '../sql/sql-client.ts';

/** Returns the text that a server would make of the statement and its values. */
export async function bindHere(
  client: SqlClient,
  sql: string,
  values: readonly BoundValue[],
): Promise<Uint8Array> {
  const statement = new BoundStatement(sql, values);
  await statement.resolveNames({ catalog: catalogOf(client), db: client.db, dialect: undefined });
  return statement.toBytes();
}

/** Looks names up with statements that need no right to read. */
export function catalogOf(client: SqlClient): NameCatalog {
  const rowsOf = async (sql: string) =>
    (await client.consume(sql, { dialect: 2 }, collectRows)).rows;
  return {
    hasDatabase: async (name) => (await rowsOf('show databases')).some(([one]) => one === name),
    async tablesAmong(db, names) {
      const found = new Set<string>();
      for (const name of names)
        try {
          await rowsOf(`describe ${printTableName({ db, name })}`);
          found.add(name);
        } catch (error) {
          // Any refusal means that the user has no such table, and the statement will say why.
          if (
            !(error instanceof TaosError) ||
            isOutcomeUnknown(error) ||
            error instanceof NetworkError
          )
            throw error;
        }
      return found;
    },
  };
}
