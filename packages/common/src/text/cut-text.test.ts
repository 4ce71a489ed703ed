import { expect, test } from 'vitest';
import { BoundedError, TaosError, errorMessageOf } from '../errors/taos-error.ts';
import { ERROR_LENGTH_MAX, cutText } from './cut-text.ts';

test('a long text loses its middle, once', () => {
  expect(cutText('abcdefgh', 8)).toBe('abcdefgh');
  expect(cutText('abcdefghi', 8)).toBe('abcde…hi');
  expect(cutText('abcde…hi', 8)).toBe('abcde…hi');
  expect(cutText('abcdefghi', 8, 0)).toBe('abcdefg…');
});

test.each([8, 9, 12, 13])('a cut to %i units splits no surrogate pair', (max) => {
  const cut = cutText('😀'.repeat(20), max);
  expect(cut).toMatch(/^😀+…😀+$/u);
  expect(cut.length).toBeLessThanOrEqual(max);
});

test('errors keep the beginning and the end of a long text', () => {
  const text = `name ${'語'.repeat(100_000)} is too long`;
  const { message, detail } = new TaosError(1, text, { detail: text });
  for (const cut of [message, detail!, new BoundedError(text).message, errorMessageOf(text)]) {
    expect(cut).toMatch(/^name 語+…語+ is too long$/u);
    expect(cut).toHaveLength(ERROR_LENGTH_MAX);
    expect(Buffer.byteLength(cut)).toBeLessThanOrEqual(4096);
  }
});
