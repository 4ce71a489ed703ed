import { expect, test } from 'vitest';
import { MAX_FRAME_BYTES } from '../transport/limits.ts';
import { OversizedAppends } from './oversized-appends.ts';

const append = (to: number, prevVersion: number, lastVersion: number) =>
  ({ kind: 'append', to, prevVersion, lastVersion }) as const;

test('only the same oversized append to the same follower is held back, and only for a while', () => {
  let nowMs = 0;
  const appends = new OversizedAppends({ monotonic: () => nowMs });
  appends.noteSent(append(2, 6, 7), [new Uint8Array(8), new Uint8Array(MAX_FRAME_BYTES)]);
  appends.noteSent(append(3, 6, 7), [new Uint8Array(8)]);
  const messages = [append(2, 6, 7), append(3, 6, 7), append(2, 7, 7), append(2, 7, 8)];
  expect(messages.map((one) => appends.isUnderWay(one))).toEqual([true, false, false, false]);
  nowMs += 10_000;
  expect(appends.isUnderWay(append(2, 6, 7))).toBe(false);
});
