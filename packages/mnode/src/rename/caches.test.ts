import { ErrorCode, silentLogger, systemClock } from '@tdnode/common';
import { NetworkError } from '@tdnode/contracts';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { Context } from '../context.ts';
import { invalidateCaches } from './caches.ts';

/** The calls to dnode 2 fail with these codes in turn, and then succeed. */
function contextWith(...codes: string[]): Context {
  const dnodes = new Map([1, 2].map((id) => [id, { id, hasJoined: true }]));
  const invalidate = async (): Promise<void> => {
    const code = codes.shift();
    if (code !== undefined)
      throw new NetworkError(ErrorCode.RPC_NETWORK_UNAVAIL, false, code, { code });
  };
  const parts = {
    sdb: { state: { dnodes } },
    dnode: { id: 1 },
    clock: systemClock,
    logger: silentLogger,
    cluster: { cacheLeases: { remainingMs: () => 9000 } },
    caches: () => ({ invalidate }),
  };
  return parts as unknown as Context;
}

test.each([
  ['confirms', [], true],
  ['stops', ['ECONNRESET', 'ECONNREFUSED'], true],
  ['is cut off', ['ETIMEDOUT', 'EHOSTUNREACH'], false],
])('a dnode that %s delays a rename at most until its lease ends', async (_, codes, isEarly) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const context = contextWith(...codes);
  let isDone = false;
  void invalidateCaches(context, []).then(() => (isDone = true));
  await vi.advanceTimersByTimeAsync(8999);
  expect(isDone).toBe(isEarly);
  await vi.advanceTimersByTimeAsync(1);
  expect(isDone).toBe(true);
});
