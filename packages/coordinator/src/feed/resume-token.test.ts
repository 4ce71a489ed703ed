import type { FeedOffsets } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { decodeToken, encodeToken } from './resume-token.ts';

const created = Number.parseInt('mjn3k1c0', 36);

test('offsets round-trip with and without a history', () => {
  const skipped = [[Number.MAX_SAFE_INTEGER, 4] as const, [0, 2] as const];
  const offsets: FeedOffsets = [
    [2, 5],
    [3, 9, { time: 0, checksum: 0, skipped: [] }],
    [4, 2 ** 40, { time: created, checksum: 2 ** 32 - 1, skipped }],
  ];
  expect(decodeToken(encodeToken({ created, offsets }), created)).toEqual(offsets);
});

test('a token of release 0.2.0 is read', () => {
  expect(decodeToken('mjn3k1c0_2-5_n1n', created)).toEqual([[2, 5]]);
});

test.each(['2-5-1', '2-5-1-1-1', '2-5-1-zzzzzzz', '2-5--1', `2-5-1-1${'-1-1'.repeat(9)}`])(
  'the part %s is refused',
  (part) => {
    expect(() => decodeToken(`mjn3k1c0_${part}_n1n`, created)).toThrow(/malformed/);
  },
);
