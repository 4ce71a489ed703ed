/** Checks patterns against JavaScript's RegExp, where both have the same meaning. */
import { Account, TaosError } from '@tdnode/common';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { Pattern } from './pattern.ts';

function matches(pattern: string, text: string): boolean {
  const bytes = new TextEncoder().encode(`>${text}<`);
  return new Pattern(pattern, new Account().claim()).matches(bytes, 1, bytes.length - 1);
}

const { branch } = fc.letrec<{ atom: string; branch: string }>((tie) => ({
  atom: fc.oneof(
    { maxDepth: 3 },
    fc.constantFrom('a', 'b', 'é', '.', '[ab]', '[^a]', '[a-b]', '\\d', '\\W', '^', '$', '\\.'),
    tie('branch').map((inner) => `(${inner})`),
  ),
  branch: fc
    .array(
      fc.tuple(tie('atom'), fc.constantFrom('', '', '', '*', '+', '?', '{2}', '{0,2}', '{1,}')),
      {
        maxLength: 4,
      },
    )
    // Anchors are not repeated, since that has no agreed meaning.
    .map((parts) =>
      parts.map(([atom, times]) => atom + (/^[$^]$/.test(atom) ? '' : times)).join(''),
    ),
}));
const patterns = fc.array(branch, { minLength: 1, maxLength: 3 }).map((parts) => parts.join('|'));
const texts = fc
  .array(fc.constantFrom('a', 'b', 'é', '.', '1', ' '), { maxLength: 7 })
  .map((parts) => parts.join(''));

test('a string matches if the same RegExp does', async () => {
  await fc.assert(
    fc.property(patterns, texts, (pattern, text) => {
      fc.pre(pattern.length <= 100);
      expect(matches(pattern, text)).toBe(new RegExp(pattern, 'u').test(text));
    }),
    { seed: 4711, numRuns: 1500 },
  );
});

test('POSIX classes, and sets with special characters', () => {
  expect(matches('^[[:alpha:]_][[:alnum:]_]*$', 'meter_1')).toBe(true);
  expect(matches('^[]x-]+$', ']-x')).toBe(true);
  expect(matches('^[[:space:]]*$', ' \t')).toBe(true);
  expect(matches('a{x}', 'a{x}')).toBe(true);
});

test('a quantifier applies to the atom with its earlier quantifiers', () => {
  expect(matches('^a{2}{3}$', 'a'.repeat(6))).toBe(true);
  expect(matches('^a{2}+$', 'aaa')).toBe(false);
  expect(matches('^a?{2}$', '')).toBe(true);
});

test('matching time is bounded by the lengths of the pattern and the string', () => {
  expect(matches('^(a+)+$', `${'a'.repeat(5000)}b`)).toBe(false);
  expect(matches('(a|a)*(a|a)*(a|a)*b', 'a'.repeat(5000))).toBe(false);
});

test.each([
  ['^a+?$', '', true],
  ['\\b', 'x', false],
  ['[\\d]', '\\', true],
  ['\\s', '\v', true],
  ['\\é', 'é', true],
])('%s keeps its POSIX meaning, which differs from that in RE2', (pattern, text, expected) => {
  expect(matches(pattern, text)).toBe(expected);
});

test.each([
  '(a',
  'a)',
  '[a',
  '*a',
  'a{3,2}',
  '\\',
  '[[:nosuch:]]',
  'a'.repeat(129),
  '((a{99}){99}){99}',
])('refuses %s', (pattern) => {
  expect(() => new Pattern(pattern, new Account().claim())).toThrow(TaosError);
});
