/** Dnode 1 forwards queries to dnode 2. Each must return its result, and leave no fragment running. */
import { ErrorCode, TaosError, systemRandom } from '@tdnode/common';
import { BUILD_LEVEL, Level, type QueryRequest, type ResponseStream } from '@tdnode/contracts';
import { ManualClock } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { IncomingQueries } from './incoming-queries.ts';
import { QueryForwarder } from './query-forwarder.ts';
import {
  MAX_FORWARDED_BYTES,
  QueryFrameKind,
  encodeQueryFrame,
  readQueryFrame,
  type QueryFrame,
} from './query-frames.ts';

const tables = { kind: 'children', stableUid: 5 };
const fragment = { kind: 'count-tables', tables, functions: 1, memoryBudgetBytes: 9 };
const REQUEST = { vgId: 5, fragment, atLeast: 4 } as QueryRequest;
const SMALL = [Uint8Array.of(1, 2, 3), Uint8Array.of(4)];
const never = (): Promise<undefined> => new Promise(() => {});

interface Setting {
  readonly batches?: readonly Uint8Array[];
  readonly error?: Error;
  readonly atOnce?: () => Promise<undefined>;
  readonly level?: number;
  /** The dnode to which the transport accepts no frames. */
  readonly congested?: number;
}

function pair({ batches = SMALL, error, atOnce, level = BUILD_LEVEL, congested }: Setting = {}) {
  const clock = new ManualClock();
  const counts = { frames: 0, rpcs: 0, starts: 0 };
  const running = new Set<ResponseStream>();
  const query = (request: QueryRequest): ResponseStream => {
    expect(request).toMatchObject(REQUEST);
    const stream: ResponseStream = {
      cancel: () => void running.delete(stream),
      atOnce: atOnce ?? (async () => (error === undefined ? batches : undefined)),
      async *[Symbol.asyncIterator]() {
        stream.cancel();
        if (error !== undefined) throw error;
        yield* batches;
      },
    };
    counts.starts++;
    running.add(stream);
    return stream;
  };
  const send = (to: number, frame: QueryFrame): boolean => {
    if (to === congested) return false;
    counts.frames++;
    const read = readQueryFrame(encodeQueryFrame(frame))!;
    queueMicrotask(() => (to === 1 ? sender : receiver).receive(3 - to, read));
    return true;
  };
  const receiver = new IncomingQueries({ vnodes: { query }, send, clock });
  const sender = new QueryForwarder({
    self: () => 1,
    featureLevel: () => level,
    byRpc: (_, request) => {
      counts.rpcs++;
      return receiver.take(request) ?? query(request);
    },
    send,
    clock,
    random: systemRandom,
  });
  return { sender, receiver, clock, counts, running };
}

const delivered = (): Promise<void> => new Promise((resolve) => void setImmediate(resolve));

async function lengthsOf(stream: ResponseStream): Promise<number[]> {
  const lengths: number[] = [];
  for await (const { length } of stream) lengths.push(length);
  return lengths;
}

test('a small result takes one frame each way', async () => {
  const { sender, counts, running } = pair();
  const stream = sender.query(2, REQUEST);
  expect(await stream.atOnce!()).toEqual(SMALL);
  expect(await lengthsOf(stream)).toEqual([3, 1]);
  expect([counts, running.size]).toEqual([{ frames: 2, rpcs: 0, starts: 1 }, 0]);
});

test.each<[string, Setting, number]>([
  ['a large result', { batches: [new Uint8Array(MAX_FORWARDED_BYTES + 1)] }, 2],
  ['a result in parts', { atOnce: async () => undefined }, 2],
  ['a late result', { atOnce: never }, 1],
  ['a result that the transport refuses', { congested: 1 }, 1],
  ['a request that the transport refuses', { congested: 2 }, 0],
  ['a query at the base level', { level: Level.base }, 0],
])('%s uses RPC, and the fragment runs once', async (_, setting, frames) => {
  const { sender, clock, counts, running } = pair(setting);
  const stream = sender.query(2, REQUEST);
  await delivered();
  sender.expire(clock.monotonic() + 1000);
  expect(counts).toEqual({ frames, rpcs: 1, starts: 1 });
  expect(await lengthsOf(stream)).toEqual((setting.batches ?? SMALL).map(({ length }) => length));
  expect(running.size).toBe(0);
});

test("the vnode's error reaches the reader", async () => {
  const error = new TaosError(ErrorCode.QRY_NOT_ENOUGH_BUFFER);
  const stream = pair({ error }).sender.query(2, REQUEST);
  expect(await stream.atOnce!()).toBeUndefined();
  await expect(lengthsOf(stream)).rejects.toBe(error);
});

test('a broken connection stops the fragment, and RPC starts it again', async () => {
  const { sender, receiver, counts, running } = pair({ atOnce: never });
  const stream = sender.query(2, REQUEST);
  await delivered();
  receiver.peerLost(1);
  sender.peerLost(2);
  expect(await lengthsOf(stream)).toEqual([3, 1]);
  expect([counts.starts, running.size]).toEqual([2, 0]);
});

test('cancelling stops the fragment and ends a waiting reader', async () => {
  const { sender, running } = pair({ atOnce: never });
  const stream = sender.query(2, REQUEST);
  const reading = lengthsOf(stream);
  stream.cancel();
  await delivered();
  expect([await reading, running.size]).toEqual([[], 0]);
});

test('held fragments are limited in number and time', async () => {
  const { sender, receiver, clock, counts, running } = pair({ atOnce: never });
  for (let i = 0; i < 130; i++) sender.query(2, REQUEST);
  await delivered();
  receiver.expire(clock.monotonic() + 30_000);
  expect([counts.rpcs, running.size]).toEqual([2, 2]);
});

test('truncated frames are ignored, and a malformed request starts nothing', () => {
  const bytes = encodeQueryFrame({ kind: QueryFrameKind.query, id: 7, items: SMALL });
  for (let cut = 0; cut < bytes.length; cut++)
    expect(readQueryFrame(bytes.subarray(0, cut))).toBeUndefined();
  const { receiver, counts } = pair();
  receiver.receive(1, readQueryFrame(bytes)!);
  expect(counts).toEqual({ frames: 1, rpcs: 0, starts: 0 });
});
