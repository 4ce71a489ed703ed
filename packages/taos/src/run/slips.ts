import { TaosError } from '@tdnode/common';
import { masked } from '@tdnode/sql';
import type { Server, StatementSettings } from '../connection/server.ts';

/** Asks the server, without changing anything, whether a `delete` or `update` has a likely slip. */
export async function slipOf(
  server: Server,
  sql: string,
  settings: StatementSettings,
): Promise<string | undefined> {
  if (!/^\s*(?:delete|update|drop\s+tables)\b/i.test(masked(sql).mask)) return undefined;
  try {
    const result = await server.execute(`explain ${sql}`, settings);
    // An unread result would keep its query open.
    if (result.kind === 'rows') for await (const _ of result.batches);
    return result.warning;
  } catch (error) {
    if (!(error instanceof TaosError) || settings.signal?.aborted === true) throw error;
    // An older server or a user who may not read gets no question. The statement reports its own errors.
    return undefined;
  }
}
