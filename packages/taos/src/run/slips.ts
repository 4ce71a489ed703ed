import { TaosError, vectorValue } from '@tdnode/common';
import { masked } from '@tdnode/sql';
import type { Server, StatementSettings } from '../connection/server.ts';

const CHANGE = /^\s*(?:delete|update|drop\s+tables)\b/i;
/** Does not match `undo last into …`, which only copies rows and so needs no confirmation. */
const UNDO_LAST = /^(\s*undo\s+(?:change\s+)?)last\b(?!\s+into\b)/i;

/** What a person should read before a statement runs. */
export interface Doubt {
  readonly warning: string;
  /** The statement to run. For `undo last` it names the change, since another may be the last by then. */
  readonly sql: string;
}

/**
 * Asks the server, without changing anything, whether a statement has a likely mistake, or which
 * change `undo last` would undo.
 */
export async function doubtOf(
  server: Server,
  sql: string,
  settings: StatementSettings,
): Promise<Doubt | undefined> {
  const { mask } = masked(sql);
  const undo = UNDO_LAST.exec(mask);
  if (undo === null && !CHANGE.test(mask)) return undefined;
  try {
    const result = await server.execute(`explain ${sql}`, settings);
    let id: unknown;
    // An unread result would keep its query open.
    for await (const { rows, columns } of result.kind === 'rows' ? result.batches : [])
      if (rows > 0) id ??= vectorValue(columns[0]!, 0);
    const { warning } = result;
    if (warning === undefined) return undefined;
    if (undo === null) return { warning, sql };
    return {
      warning,
      sql: `${sql.slice(0, undo[1]!.length)}${Number(id)}${sql.slice(undo[0].length)}`,
    };
  } catch (error) {
    if (!(error instanceof TaosError) || settings.signal?.aborted === true) throw error;
    // `explain` fails for a user who may not read. The statement then runs without confirmation,
    // and reports its own errors.
    return undefined;
  }
}
