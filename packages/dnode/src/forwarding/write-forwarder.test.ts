/**
 * Tests that a forwarded write gets exactly one response, or an error that says whether it may have
 * been applied. Two forwarders are connected by a queue that the test drains or blocks.
 */
import { ErrorCode, TaosError, type VgId } from '@tdnode/common';
import { NetworkError, RedirectError, type WriteKind, type WriteResult } from '@tdnode/contracts';
import { ManualClock } from '@tdnode/testkit';
import * as fc from 'fast-check';
import { expect, test, vi } from 'vitest';
import {
  NO_VGROUP,
  failedFrame,
  readWriteFrame,
  writeFrameHeader,
  writtenFrame,
} from './write-frames.ts';
import { WriteForwarder } from './write-forwarder.ts';

const VG = 5 as VgId;
const ROWS = Uint8Array.of(1, 2, 3, 4, 5, 6, 7, 8);

type Write = (vgId: VgId, kind: WriteKind, payload: Uint8Array) => Promise<WriteResult>;

/** Connects dnode 1, the sender, to dnode 2, whose vnodes are implemented by `write`. */
function pair(write: Write, electionTimeoutMs?: number) {
  const clock = new ManualClock();
  const queue: { to: number; bytes: Uint8Array }[] = [];
  let isFull = false;
  const forwarderOf = (self: number, vnodes: { write: Write }): WriteForwarder =>
    new WriteForwarder({
      vnodes,
      clock,
      electionTimeoutMs,
      send: (to, vgId, parts) => {
        expect([vgId, to]).toEqual([NO_VGROUP, 3 - self]);
        if (isFull) return false;
        queue.push({ to, bytes: new Uint8Array(parts.flatMap((part) => [...part])) });
        return true;
      },
    });
  const sender = forwarderOf(1, { write: () => Promise.reject(new Error('nobody asks dnode 1')) });
  const receiver = forwarderOf(2, { write });
  const drain = async (): Promise<void> => {
    for (let next = queue.shift(); next !== undefined; next = queue.shift()) {
      (next.to === 1 ? sender : receiver).receive(3 - next.to, next.bytes);
      for (let i = 0; i < 5; i++) await Promise.resolve();
    }
  };
  const fill = (): void => void (isFull = true);
  return { sender, receiver, clock, drain, fill };
}

test('each write gets its own response, in any order', async () => {
  const answers: ((result: WriteResult) => void)[] = [];
  const seen: unknown[] = [];
  const { sender, drain } = pair((vgId, kind, payload) => {
    seen.push([vgId, kind, [...payload]]);
    return new Promise((resolve) => answers.push(resolve));
  });
  const first = sender.write(2, VG, 'submit', ROWS);
  const second = sender.write(2, VG, 'change', ROWS.subarray(0, 3));
  await drain();
  expect(seen).toEqual([
    [VG, 'submit', [...ROWS]],
    [VG, 'change', [1, 2, 3]],
  ]);
  answers[1]!({ version: 8 });
  answers[0]!({ version: 7 });
  await drain();
  await drain();
  expect([await first, await second]).toEqual([{ version: 7 }, { version: 8 }]);
});

test('errors and redirects arrive unchanged', async () => {
  const errors = [
    new TaosError(ErrorCode.TDB_INVALID_TABLE_ID, undefined, { detail: 'uid 9' }),
    new RedirectError(['h3:6030']),
  ];
  const { sender, drain } = pair(() => Promise.reject(errors.shift()!));
  const writes = [sender.write(2, VG, 'submit', ROWS), sender.write(2, VG, 'submit', ROWS)];
  const settled = Promise.allSettled(writes);
  await drain();
  await drain();
  expect(await settled).toMatchObject([
    { reason: { code: ErrorCode.TDB_INVALID_TABLE_ID, detail: 'uid 9' } },
    { reason: { where: ['h3:6030'] } },
  ]);
});

test('a rejected write is reported as not sent, and a write in flight as possibly applied', async () => {
  const { sender, fill } = pair(() => Promise.resolve({ version: 1 }));
  const inFlight = sender.write(2, VG, 'submit', ROWS);
  fill();
  const refused = sender.write(2, VG, 'submit', ROWS);
  sender.peerLost(2);
  for (const [write, wasSent] of [
    [inFlight, true],
    [refused, false],
  ] as const) {
    const error = await write.catch((reason: unknown) => reason);
    expect(error).toBeInstanceOf(NetworkError);
    expect((error as NetworkError).wasSent).toBe(wasSent);
  }
});

test('the number of writes in flight to one dnode is bounded', async () => {
  const { sender } = pair(() => Promise.resolve({ version: 1 }));
  for (let i = 0; i < 4096; i++) void sender.write(2, VG, 'submit', ROWS).catch(() => undefined);
  const error = await sender.write(2, VG, 'submit', ROWS).catch((reason: unknown) => reason);
  expect(error).toMatchObject({ wasSent: false, code: ErrorCode.RPC_NETWORK_UNAVAIL });
  sender.peerLost(2);
});

test('a write without a response fails after the deadline', async () => {
  vi.useFakeTimers();
  const { sender, clock } = pair(() => new Promise(() => undefined));
  const write = sender.write(2, VG, 'submit', ROWS).catch((reason: unknown) => reason);
  clock.advance(30_000);
  vi.advanceTimersByTime(1_000);
  vi.useRealTimers();
  expect(await write).toMatchObject({ wasSent: true, code: ErrorCode.RPC_TOO_SLOW });
});

test('the deadline grows with the election timeout', async () => {
  vi.useFakeTimers();
  const { sender, clock, drain } = pair(() => Promise.resolve({ version: 1 }), 3000);
  const write = sender.write(2, VG, 'submit', ROWS);
  clock.advance(89_000);
  vi.advanceTimersByTime(1_000);
  vi.useRealTimers();
  await drain();
  expect(await write).toEqual({ version: 1 });
});

test('a stopping dnode finishes running writes and refuses new ones', async () => {
  let finish: ((result: WriteResult) => void) | undefined;
  const { sender, receiver, drain } = pair(() => new Promise((resolve) => (finish = resolve)));
  const running = sender.write(2, VG, 'submit', ROWS);
  await drain();
  const closed = receiver.close();
  const late = sender.write(2, VG, 'submit', ROWS).catch((reason: unknown) => reason);
  await drain();
  expect(await late).toMatchObject({ code: ErrorCode.RPC_NETWORK_UNAVAIL });
  finish!({ version: 4 });
  await closed;
  await drain();
  expect(await running).toEqual({ version: 4 });
});

test('frames round-trip, and truncated ones are ignored or rejected', async () => {
  await fc.assert(
    fc.property(fc.maxSafeNat(), fc.uint8Array(), fc.nat(30), (request, payload, cut) => {
      const write = new Uint8Array([...writeFrameHeader(request, VG, 'change'), ...payload]);
      const read = readWriteFrame(write);
      expect(read).toMatchObject({ kind: 'write', request, vgId: VG, type: 'change' });
      if (read?.kind === 'write') expect([...read.payload]).toEqual([...payload]);
      expect(readWriteFrame(write.subarray(0, Math.min(cut, 15)))).toBeUndefined();
      const written = writtenFrame(request, { version: 7 });
      expect(readWriteFrame(written)).toEqual({ kind: 'written', request, result: { version: 7 } });
      if (cut < 24) expect(readWriteFrame(written.subarray(0, cut))).toBeUndefined();
    }),
    { seed: 1 },
  );
  const failed = failedFrame(3, new TaosError(ErrorCode.VND_IS_FULL));
  expect(() => readWriteFrame(failed.subarray(0, 17))).toThrow(TaosError);
});
