/** `copy … from stdin` and `copy … to stdout`. */
import { prepareEmbedded } from '../statements/embedded.ts';
import type { PreparedStatement, StatementHost } from '../statements/statement.ts';
import { copyFrom } from './copy-from.ts';
import { copyTo } from './copy-to.ts';
import { parseCopy } from './parse-copy.ts';

/** Prepares a COPY. Throws TaosError. */
export function prepareCopy(text: string, host: StatementHost): PreparedStatement {
  const copy = parseCopy(text);
  if (copy.direction === 'from')
    return {
      isWrite: true,
      describe: () => Promise.resolve(undefined),
      execute: (_, signal) => copyFrom(copy, host, signal),
    };
  const query = prepareEmbedded(copy.query, copy.start, host);
  return {
    isWrite: false,
    async describe(types, signal) {
      if (!types.isComplete) await query.describe(types, signal);
    },
    execute: async (parameters, signal) =>
      copyTo(copy, await query.execute(parameters, signal), host, signal),
  };
}
