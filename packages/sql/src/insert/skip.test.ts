import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { skipRows } from './skip.ts';

/** The text lies inside a larger buffer, as a request's does. */
function skipped(text: string): number {
  const sql = Buffer.from(`(${text})`).subarray(1, -1);
  return skipRows(sql, 0, sql.length);
}

const piece = fc.oneof(
  fc.stringMatching(/^[-+*/0-9.,:?]{0,12}$/u),
  fc.constantFrom("'1)23'", '"12(3"', '`)123`', "'\\')'", "'é)'", 'now()', '((1234))', ' ', 'NULL'),
);
const row = fc.array(piece).map((pieces) => `(${pieces.join('')})`);
const rows = fc
  .tuple(fc.array(row, { minLength: 1 }), fc.constantFrom('', ' ', ' , ', '/* ( */'))
  .map(([list, separator]) => list.join(separator));

test('rows end at their last parenthesis, wherever strings and parentheses lie in them', async () => {
  const property = fc.property(rows, fc.constantFrom('', ' t2 values (1)'), (text, rest) => {
    expect(skipped(text + rest)).toBe(Buffer.byteLength(text));
    expect(skipped(text.slice(0, -1))).toBe(-1);
  });
  await fc.assert(property, { seed: 4, numRuns: 500 });
});
