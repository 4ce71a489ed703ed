import { ErrorCode, TaosError, yieldToEventLoop } from '@tdnode/common';
import { NetworkError } from '@tdnode/contracts';
import { ManualClock } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { LostReaders, READER_CHECK_MS } from './lost-readers.ts';

type Reader = 'connected' | 'answers' | 'refuses' | 'silent';

/** Returns whether a reader is dropped after one check in each of these states. */
async function isDroppedAfter(...states: Reader[]): Promise<boolean> {
  const clock = new ManualClock();
  let state: Reader;
  let isDropped = false;
  new LostReaders({
    clock,
    server: { streamReaders: () => new Set(['h2:6030']), drop: () => void (isDropped = true) },
    isConnected: () => state === 'connected',
    ping: async () => {
      if (state === 'refuses') throw new TaosError(ErrorCode.RPC_AUTH_FAILURE);
      if (state !== 'answers') throw new NetworkError(ErrorCode.RPC_TOO_SLOW, true, 'silent');
    },
  }).start();
  for (state of states) {
    clock.advance(READER_CHECK_MS);
    await yieldToEventLoop();
  }
  return isDropped;
}

test.each<[Reader[], boolean]>([
  [['silent', 'silent'], true],
  [['silent'], false],
  [['silent', 'answers', 'silent'], false],
  [['silent', 'connected', 'silent'], false],
  [['connected', 'connected'], false],
  [['refuses', 'refuses'], false],
])('a reader that is %j is dropped: %s', async (states, isDropped) => {
  expect(await isDroppedAfter(...states)).toBe(isDropped);
});
