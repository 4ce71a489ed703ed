/** `copy … from stdin` and `copy … to stdout`. */
import { checkOrdinarySyntax } from '../statements/ordinary.ts';
import type { PreparedStatement, StatementHost } from '../statements/statement.ts';
import { copyFrom } from './copy-from.ts';
import { copyTo } from './copy-to.ts';
import { parseCopy } from './parse-copy.ts';

/** Prepares a COPY. Throws TaosError. */
export function prepareCopy(text: string, host: StatementHost): PreparedStatement {
  const copy = parseCopy(text);
  return {
    isWrite: copy.direction === 'from',
    checkSyntax() {
      if (copy.direction === 'to' && copy.start !== undefined)
        checkOrdinarySyntax(copy.query, copy.start);
    },
    describe: () => Promise.resolve(undefined),
    execute: (parameters, signal) =>
      copy.direction === 'from'
        ? copyFrom(copy, host, signal)
        : copyTo(copy, parameters, host, signal),
  };
}
