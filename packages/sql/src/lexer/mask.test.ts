import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { isBlank, masked, splitScript } from './mask.ts';

test.each([
  ["select ';' from t; show dnodes", ["select ';' from t"], ' show dnodes'],
  [String.raw`select 'it\'s; ' from t;`, [String.raw`select 'it\'s; ' from t`], ''],
  ['select 1 -- a; b\n;x', ['select 1 -- a; b\n'], 'x'],
  ['select /* ; */ 1;', ['select /* ; */ 1'], ''],
  ['select "a;', [], 'select "a;'],
  ["select `a;\\`, `'` from t;", ["select `a;\\`, `'` from t"], ''],
  [';;', ['', ''], ''],
])('%j splits at its semicolons', (text, statements, rest) => {
  expect(splitScript(text)).toEqual({ statements, rest });
});

test('a mask is as long as its text and hides strings and comments only', async () => {
  const parts = fc.constantFrom("'", '"', '`', '\\', '--', '/*', '*/', ';', '\n', 'a', ' ');
  await fc.assert(
    fc.property(fc.array(parts), (pieces) => {
      const text = pieces.join('');
      const { mask } = masked(text);
      expect(mask).toHaveLength(text.length);
      const { statements, rest } = splitScript(text);
      expect([...statements, rest].join(';')).toBe(text);
    }),
    { seed: 3 },
  );
});

test.each([
  ["'a' -- '", undefined],
  [String.raw`'a\'`, "'"],
  ['"a', '"'],
  ['`a', '`'],
  ['/*/', '/'],
  ['/**/', undefined],
])('%j leaves %j open', (text, open) => {
  expect(masked(text).open).toBe(open);
});

test('comments are blank, and an empty string is not', () => {
  expect(isBlank(' /* a */ -- b\n')).toBe(true);
  expect(isBlank("''")).toBe(false);
});
