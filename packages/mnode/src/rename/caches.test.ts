import { ErrorCode, systemClock } from '@tdnode/common';
import { Level, NetworkError } from '@tdnode/contracts';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { Context } from '../context.ts';
import { invalidateCaches, requireReachableCaches } from './caches.ts';

/** The calls to dnode 2 fail with these codes in turn, and then succeed. */
function contextWith(...codes: string[]): Context {
  const dnodes = new Map([1, 2].map((id) => [id, { id, hasJoined: true }]));
  const invalidate = async (): Promise<void> => {
    const code = codes.shift();
    if (code !== undefined)
      throw new NetworkError(ErrorCode.RPC_NETWORK_UNAVAIL, false, code, { code });
  };
  const parts = {
    sdb: { state: { dnodes, featureLevel: Level.renames } },
    dnode: { id: 1 },
    clock: systemClock,
    caches: () => ({ invalidate }),
  };
  return parts as unknown as Context;
}

test('a dnode that stops is not waited for', async () => {
  await expect(
    invalidateCaches(contextWith('ECONNRESET', 'ECONNREFUSED'), []),
  ).resolves.toBeUndefined();
});

test.each([
  ['before', requireReachableCaches, /nothing was renamed.*Dnode 2/],
  ['after', invalidateCaches, /the rename is done.*Dnode 2/],
])('without leases, a dnode that is cut off %s a rename is reported', async (_, call, detail) => {
  await expect(call(contextWith('ETIMEDOUT', 'EHOSTUNREACH'), [])).rejects.toMatchObject({
    detail: expect.stringMatching(detail),
  });
});

test.each([
  ['confirms', [], true],
  ['is cut off', ['ETIMEDOUT', 'EHOSTUNREACH'], false],
])('a dnode that %s delays a rename at most until its lease ends', async (_, codes, isEarly) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const context = contextWith(...codes);
  Object.assign(context.sdb.state, { featureLevel: Level.cacheLeases });
  Object.assign(context, { cluster: { cacheLeases: { remainingMs: () => 9000 } } });
  let isDone = false;
  void invalidateCaches(context, []).then(() => (isDone = true));
  await vi.advanceTimersByTimeAsync(8999);
  expect(isDone).toBe(isEarly);
  await vi.advanceTimersByTimeAsync(1);
  expect(isDone).toBe(true);
});
