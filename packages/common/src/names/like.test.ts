import { expect, test } from 'vitest';
import { workDone } from '../accounts/work-meter.ts';
import { seededRandom } from '../random/random.ts';
import { matchesLike } from './like.ts';

const encoder = new TextEncoder();
function like(text: string, pattern: string, characters = false): boolean {
  const bytes = encoder.encode(`..${text}..`);
  return matchesLike(encoder.encode(pattern), { bytes, from: 2, to: bytes.length - 2 }, characters);
}

test.each([
  ['abc', 'abc', true],
  ['ABC', 'abc', true],
  ['abcd', 'abc', false],
  ['abc', 'a%', true],
  ['abc', '%c', true],
  ['abc', '%b%', true],
  ['abc', '%', true],
  ['', '%', true],
  ['', '', true],
  ['', '_', false],
  ['a', '_', true],
  ['abc', '___', true],
  ['abc', '__', false],
  ['aXbXc', '%x%c', true],
  ['abab', '%ab', true],
  ['ab', '%_c', false],
  ['a%c', 'a\\%c', false],
  ['abc', 'a\\%c', false],
  ['back\\slash', '%\\_%', true],
  ['a\\', '%\\', true],
  ['abc', 'abc%abc', false],
  ['xxaxxbxx', '%a%b', false],
  ['a'.repeat(192), `${'%a'.repeat(90)}b`, false],
])('%s like %s: %s', (text, pattern, expected) => {
  expect(like(text, pattern)).toBe(expected);
});

test('_ is a character of NCHAR and a byte of BINARY', () => {
  expect(like('中文', '__', true)).toBe(true);
  expect(like('中文', '__')).toBe(false);
  expect(like('中文', '______')).toBe(true);
  expect(like('x中', '_中', true)).toBe(true);
});

test('long patterns over repetitive text match as a regular expression does, with little work', () => {
  const random = seededRandom(1);
  const runs = (count: number, ends: string): string =>
    Array.from(
      { length: count },
      () => 'a'.repeat(30 + random.next() * 60) + ends[Math.floor(random.next() * ends.length)]!,
    ).join('');
  const results = new Set<boolean>();
  for (let i = 0; i < 300; i++) {
    const [pattern, text] = [`%${runs(2, 'B_%')}%`, runs(12, 'bAc')];
    const bytes = Buffer.from(text);
    const before = workDone();
    const isMatch = matchesLike(Buffer.from(pattern), { bytes, from: 0, to: bytes.length }, true);
    expect(workDone() - before).toBeLessThan(16 * bytes.length);
    const expression = pattern.slice(1, -1).replaceAll('_', '.').replaceAll('%', '.*');
    expect(isMatch).toBe(new RegExp(expression, 'i').test(text));
    results.add(isMatch);
  }
  expect(results.size).toBe(2);
});
