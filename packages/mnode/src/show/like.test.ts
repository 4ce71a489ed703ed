import { expect, test } from 'vitest';
import { nameFilter } from './like.ts';

const word = (text: string) => ({ kind: 'word', text, quoted: true, start: 0, end: 0 }) as const;

test.each([
  ['dev%', 'dev_1', true],
  ['%1', 'dev_1', true],
  ['%1', 'dev10', false],
  ['dev__', 'dev10', true],
  ['DEV_1', 'dev_1', true],
  ['dev\\_1', 'dev_1', false],
  ['dev\\_1', 'dev11', false],
  ['%', '', true],
  ['%a%b%', 'xxaxxbxx', true],
  ['%a%b', 'xxaxxbxx', false],
  ['_', '', false],
  ['%%', 'a', true],
  ['ab%ba', 'aba', false],
  ['AB%bA', 'abba', true],
  ['a@_', 'a`1', false],
  ['温_x', '温度x', true],
  ['%度X', '温度x', true],
])('%s on %s: %s', (pattern, name, expected) => {
  expect(nameFilter(word(pattern))!(name)).toBe(expected);
});

test('no pattern matches all names, and an empty one is refused', () => {
  expect(nameFilter(undefined)).toBeUndefined();
  expect(() => nameFilter(word(''))).toThrow('pattern string is empty');
});
