import { TaosError } from '@tdnode/common';
import { prepareOrdinary } from './ordinary.ts';
import type { PreparedStatement, StatementHost } from './statement.ts';

/**
 * Prepares a query that is part of another statement, so that its errors have positions in the
 * whole. `start` is undefined if the client did not write the query. Throws TaosError.
 */
export function prepareEmbedded(
  text: string,
  start: number | undefined,
  host: StatementHost,
): PreparedStatement {
  const rethrow = (error: unknown): never => {
    if (!(error instanceof TaosError) || error.position === undefined) throw error;
    const position = start === undefined ? undefined : start + error.position;
    throw Object.assign(error, { position });
  };
  try {
    const query = prepareOrdinary(text, host);
    return {
      isWrite: query.isWrite,
      describe: (types, signal) => query.describe(types, signal).catch(rethrow),
      execute: (parameters, signal) => query.execute(parameters, signal).catch(rethrow),
    };
  } catch (error) {
    return rethrow(error);
  }
}
