import { TaosError, matchesLike, withEscape } from '@tdnode/common';
import { literalText } from '../literals.ts';
import { measureRows, type Operand } from '../operands.ts';
import type { Evaluation, ScalarFunction } from '../scalar-function.ts';
import { markLike, truthsOf } from '../text-search.ts';
import { INTERNAL } from './internal.ts';

/**
 * `like` that tells upper from lower case. A pattern that differs by row has its escape character
 * as a third argument; in a constant one, the binder has applied it.
 */
export const exactLike: ScalarFunction = {
  ...INTERNAL,
  name: 'pg like',
  arity: [2, 3],
  roles: ['value', 'wildcards', 'value'],
  trend: 'none',
  neverFails: (args) => args.length === 2,
  evaluate([texts, patterns, escape], evaluation) {
    if (escape === undefined) {
      const like = { pattern: patterns!.constant as Uint8Array, characters: true, isExact: true };
      return truthsOf(texts!.vector, evaluation, (strings, rows) => markLike(strings, like, rows));
    }
    const matches = (pattern: Uint8Array, { bytes, start, end }: Operand): number =>
      Number(matchesLike(pattern, { bytes, from: start, to: end }, true, true));
    const character = literalText(escape.constant!);
    return measureRows([texts!, patterns!], evaluation, (text, pattern) =>
      matches(unescaped(pattern, character, evaluation), text),
    );
  },
};

function unescaped(
  { bytes, start, end, row }: Operand,
  escape: string,
  { fail }: Evaluation,
): Uint8Array {
  const written = bytes.subarray(start, end);
  try {
    return Buffer.from(withEscape(literalText(written), escape));
  } catch (error) {
    if (!(error instanceof TaosError)) throw error;
    fail(row, () => error);
    return written;
  }
}
