/** Dnode 1 forwards queries to dnode 2. Each must return its result, and leave no fragment running. */
import { ErrorCode, TaosError, systemRandom, type VgId } from '@tdnode/common';
import { BUILD_LEVEL, type QueryRequest, type ResponseStream } from '@tdnode/contracts';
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
import { TransportCounts } from './transport-counts.ts';

const tables = { kind: 'children', stableUid: 5 };
const fragment = { kind: 'count-tables', tables, functions: 1, memoryBudgetBytes: 9 };
const REQUEST = { vgId: 5, fragment, atLeast: 4 } as QueryRequest;
const SMALL = [Uint8Array.of(1, 2, 3), Uint8Array.of(4)];
const never = (): Promise<undefined> => new Promise(() => {});

interface Setting {
  readonly batches?: readonly Uint8Array[];
  readonly error?: Error;
  readonly atOnce?: () => Promise<undefined>;
  /** The dnode to which the transport accepts no frames. */
  readonly congested?: number;
  /** What differs for some vgroups. */
  readonly vgroups?: Record<number, Setting>;
}

function pair(setting: Setting = {}) {
  const { congested } = setting;
  const transports = new TransportCounts();
  const clock = new ManualClock();
  const counts = { frames: 0, rpcs: 0, starts: 0 };
  const running = new Set<ResponseStream>();
  const query = (request: QueryRequest): ResponseStream => {
    const { vgId } = request;
    const { batches = SMALL, error, atOnce } = { ...setting, ...setting.vgroups?.[vgId] };
    expect(request).toMatchObject({ ...REQUEST, vgId });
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
    featureLevel: () => BUILD_LEVEL,
    counts: transports,
    byRpc: (_, request) => {
      counts.rpcs++;
      return receiver.take(request) ?? query(request);
    },
    send,
    clock,
    random: systemRandom,
  });
  const reasons = (): string[] =>
    transports.totals().fallbacks.flatMap(({ reason, count }) => Array<string>(count).fill(reason));
  /** Sends the fragment to the vgroups from 0 on. */
  const queryMany = (length: number): ResponseStream[] =>
    Array.from({ length }, (_, vgId) => sender.query(2, { ...REQUEST, vgId: vgId as VgId }));
  return { sender, receiver, clock, counts, running, reasons, queryMany };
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

test.each<[string, Setting, number, string]>([
  ['a large result', { batches: [new Uint8Array(MAX_FORWARDED_BYTES + 1)] }, 2, 'streamed_result'],
  ['a result in parts', { atOnce: async () => undefined }, 2, 'streamed_result'],
  ['a late result', { atOnce: never }, 1, 'overdue'],
  ['a result that the transport refuses', { congested: 1 }, 1, 'overdue'],
  ['a request that the transport refuses', { congested: 2 }, 0, 'congested'],
])('%s uses RPC, and the fragment runs once', async (_, setting, frames, reason) => {
  const { sender, clock, counts, running, reasons } = pair(setting);
  const stream = sender.query(2, REQUEST);
  await delivered();
  sender.expire(clock.monotonic() + 1000);
  expect(counts).toEqual({ frames, rpcs: 1, starts: 1 });
  expect(await lengthsOf(stream)).toEqual((setting.batches ?? SMALL).map(({ length }) => length));
  expect([running.size, reasons()]).toEqual([0, [reason]]);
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
  await delivered();
  stream.cancel();
  await delivered();
  expect([await reading, running.size]).toEqual([[], 0]);
});

test('held fragments are limited in number and time', async () => {
  const { sender, receiver, clock, counts, running, reasons } = pair({ atOnce: never });
  for (let i = 0; i < 514; i++) sender.query(2, REQUEST);
  await delivered();
  receiver.expire(clock.monotonic() + 30_000);
  expect([counts.rpcs, running.size]).toEqual([2, 2]);
  expect(reasons()).toEqual(['congested', 'congested']);
});

test('truncated frames are ignored, and a malformed request starts nothing', () => {
  const bytes = encodeQueryFrame({
    kind: QueryFrameKind.query,
    entries: [{ id: 7, items: SMALL }],
  });
  for (let cut = 0; cut < bytes.length; cut++)
    expect(readQueryFrame(bytes.subarray(0, cut))).toBeUndefined();
  const { receiver, counts } = pair();
  receiver.receive(1, readQueryFrame(bytes)!);
  expect(counts).toEqual({ frames: 1, rpcs: 0, starts: 0 });
});

test('16 vgroups take one frame each way, and each gets its own result', async () => {
  const vgroups = Array.from({ length: 16 }, (_, i) => ({ batches: [new Uint8Array(i)] }));
  const { queryMany, counts, running } = pair({ vgroups });
  expect(await Promise.all(queryMany(16).map(lengthsOf))).toEqual(vgroups.map((_, i) => [i]));
  expect([counts, running.size]).toEqual([{ frames: 2, rpcs: 0, starts: 16 }, 0]);
});

test('a failed, a large and a slow vgroup continue by themselves', async () => {
  const error = new TaosError(ErrorCode.VND_NOT_SYNCED);
  const batches = [new Uint8Array(MAX_FORWARDED_BYTES + 1)];
  const { sender, queryMany, clock, counts, running } = pair({
    vgroups: { 1: { error }, 2: { batches }, 3: { atOnce: never } },
  });
  const streams = queryMany(16);
  const [failed, large, slow] = streams.splice(1, 3);
  await delivered();
  clock.advance(10);
  expect(await Promise.all(streams.map(lengthsOf))).toEqual(streams.map(() => [3, 1]));
  expect(counts).toEqual({ frames: 4, rpcs: 2, starts: 16 });
  await expect(lengthsOf(failed!)).rejects.toBe(error);
  expect(await lengthsOf(large!)).toEqual([MAX_FORWARDED_BYTES + 1]);
  sender.expire(Infinity);
  expect(await lengthsOf(slow!)).toEqual([3, 1]);
  expect([counts.starts, running.size]).toEqual([16, 0]);
});

test('an RPC takes over a result that waits for the others of its frame', async () => {
  const { sender, queryMany, clock, counts } = pair({ vgroups: { 1: { atOnce: never } } });
  const [waiting] = queryMany(2);
  await delivered();
  sender.expire(Infinity);
  clock.advance(10);
  expect(counts).toEqual({ frames: 1, rpcs: 2, starts: 2 });
  expect(await lengthsOf(waiting!)).toEqual([3, 1]);
});

test('results that together exceed a frame take several', async () => {
  const { queryMany, counts } = pair({ batches: [new Uint8Array(MAX_FORWARDED_BYTES / 2)] });
  await Promise.all(queryMany(5).map(lengthsOf));
  expect(counts).toEqual({ frames: 1 + 3, rpcs: 0, starts: 5 });
});

test('cancelling a vgroup, before or after the frame has left, spares the others', async () => {
  const { queryMany, counts, running } = pair({ atOnce: never });
  const [early, , late] = queryMany(4);
  early!.cancel();
  await delivered();
  const started = [...running];
  late!.cancel();
  await delivered();
  expect([counts.starts, [...running]]).toEqual([3, [started[0], started[2]]]);
});

test('a large request uses RPC, and one that cannot be encoded fails alone', async () => {
  const { sender, reasons } = pair();
  const named = Array.from({ length: 9000 }, (_, uid) => ({ uid, name: 't' }));
  const large = sender.query(2, { ...REQUEST, tables: named });
  const invalid = sender.query(2, { ...REQUEST, fragment: { kind: 'none' } as never });
  await expect(lengthsOf(invalid)).rejects.toThrow();
  expect([await lengthsOf(large), reasons()]).toEqual([[3, 1], ['large_request']]);
});
