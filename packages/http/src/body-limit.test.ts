/** Which bodies wait, against streams and fake timers. */
import { PassThrough } from 'node:stream';
import { setImmediate as settle } from 'node:timers/promises';
import { ErrorCode, type TaosError } from '@tdnode/common';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { BodyLimit } from './body-limit.ts';

beforeEach(
  () => void vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval', 'performance'] }),
);
afterEach(() => void vi.useRealTimers());

/** Sends `pieces` of 50 KiB. */
async function send(limit: BodyLimit, pieces: number, isComplete = true) {
  const stream = new PassThrough();
  const request = { isRead: false, error: undefined as TaosError | undefined, end: () => {} };
  request.end = limit.watch(stream, (error) => (request.error = error));
  stream.on('end', () => (request.isRead = true));
  for (let i = 0; i < pieces; i++) stream.write(Buffer.alloc(50 * 1024));
  if (isComplete) stream.end();
  await settle();
  return request;
}

test('a large body waits for the one before it, and a small one does not', async () => {
  const limit = new BodyLimit(200 * 1024);
  const [first, second, small] = [await send(limit, 4), await send(limit, 4), await send(limit, 1)];
  await vi.advanceTimersByTimeAsync(1000);
  expect([first.isRead, second.isRead, small.isRead]).toEqual([true, false, true]);
  first.end();
  await settle();
  expect(second.isRead).toBe(true);
});

test('neither a body that never ends nor one larger than the limit blocks the port', async () => {
  const limit = new BodyLimit(200 * 1024);
  await send(limit, 4, false);
  const huge = await send(limit, 40);
  await vi.advanceTimersByTimeAsync(20);
  await settle();
  expect(huge.isRead).toBe(true);
});

test('a body is refused after 30 s, and all memory is free once the requests have ended', async () => {
  const limit = new BodyLimit(200 * 1024);
  const [first, second] = [await send(limit, 4), await send(limit, 4)];
  await vi.advanceTimersByTimeAsync(29_000);
  expect(second.error).toBeUndefined();
  await vi.advanceTimersByTimeAsync(2000);
  expect(second.error?.code).toBe(ErrorCode.VND_IS_FLOWCTRL);
  first.end();
  second.end();
  expect((await send(limit, 4)).isRead).toBe(true);
});
