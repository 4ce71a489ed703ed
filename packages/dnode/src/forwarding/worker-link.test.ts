import { ErrorCode, systemClock, type VgId } from '@tdnode/common';
import {
  BUILD_LEVEL,
  RedirectError,
  type QueryRequest,
  type ResponseStream,
  type VnodeService,
} from '@tdnode/contracts';
import { until } from '@tdnode/testkit';
import { expect, onTestFinished, test } from 'vitest';
import { STREAM_FRAMES } from './stream-frames.ts';
import { TransportCounts } from './transport-counts.ts';
import { WorkerLink } from './worker-link.ts';

const vgId = 5 as VgId;
const MIB = 1024 ** 2;
const tables = { kind: 'children', stableUid: 5 };
const fragment = { kind: 'count-tables', tables, functions: 1, memoryBudgetBytes: 9 };
const QUERY = { vgId, fragment } as QueryRequest;

/** Both ends of a connection. Frames wait in `queues` while `wire.isPaused`. */
function pair(served: Partial<VnodeService>) {
  const wire = { isPaused: false, vgIds: [] as number[] };
  const queues: [vgId: number, bytes: Uint8Array][][] = [[], []];
  const deliver = (): void => {
    if (wire.isPaused) return;
    queues.forEach((queue, from) => {
      for (const frame of queue.splice(0)) ends[1 - from]!.onFrame(...frame);
      ends[from]!.onSent();
    });
  };
  const queuedBytes = (from: number): number =>
    queues[from]!.reduce((sum, [, { length }]) => sum + length, 0);
  const ends: WorkerLink[] = queues.map((queue, from) => {
    const send = (id: number, parts: readonly Uint8Array[]): boolean => {
      wire.vgIds.push(id);
      setImmediate(deliver);
      return queue.push([id, Buffer.concat(parts)]) > 0;
    };
    return new WorkerLink(
      { dnodeId: 2 - from, send, queuedBytes: () => queuedBytes(from) },
      {
        vnodes: served as VnodeService,
        clock: systemClock,
        featureLevel: () => BUILD_LEVEL,
        counts: new TransportCounts(),
      },
    );
  });
  onTestFinished(() => ends.forEach((end) => end.onEnd('the test is over')));
  return { near: ends[0]!, far: ends[1]!, wire, deliver, queuedBytes };
}

function streamOf(batches: Iterable<Uint8Array>, cancel = (): void => {}): ResponseStream {
  return {
    cancel,
    async *[Symbol.asyncIterator]() {
      yield* batches;
    },
  };
}

async function batchesOf(stream: ResponseStream): Promise<Uint8Array[]> {
  const batches: Uint8Array[] = [];
  for await (const batch of stream) batches.push(batch);
  return batches;
}

test('a write gets its version or its redirect, and the link is busy until then', async () => {
  const { near } = pair({
    write: async (_vgId, _kind, [version]) => {
      if (version === 0) throw new RedirectError(['h3:6030']);
      return { version: version! };
    },
  });
  const written = near.write(vgId, 'submit', Uint8Array.of(7));
  expect(near.isBusy).toBe(true);
  expect(await written).toEqual({ version: 7 });
  const redirected = near.write(vgId, 'submit', Uint8Array.of(0));
  await expect(redirected).rejects.toMatchObject({ where: ['h3:6030'] });
  expect(near.isBusy).toBe(false);
});

test('batches of any size arrive whole, and never fill the queue ahead of writes', async () => {
  const sizes = [0, 3 * MIB + 1, 1, MIB / 4, ...Array<number>(30).fill(1000)];
  const sent = sizes.map((size, i) => new Uint8Array(size).fill(i));
  function* batches(): Generator<Uint8Array> {
    wire.isPaused = true;
    yield* sent;
  }
  const { near, wire, deliver, queuedBytes } = pair({ query: () => streamOf(batches()) });
  const reading = batchesOf(near.query(QUERY));
  await until(() => queuedBytes(1) > 0);
  expect(queuedBytes(1)).toBeLessThan(MIB);
  wire.isPaused = false;
  deliver();
  const received = await reading;
  expect(received.map((batch, i) => Buffer.compare(batch, sent[i]!))).toEqual(sizes.map(() => 0));
  expect(near.isBusy).toBe(false);
});

test('a broken link cancels its fragments, and fails requests as possibly executed', async () => {
  let isCancelled = false;
  const { near, far } = pair({
    write: () => new Promise(() => {}),
    query: () =>
      streamOf(
        Array.from({ length: 100 }, () => new Uint8Array(1)),
        () => (isCancelled = true),
      ),
  });
  const written = near.write(vgId, 'submit', Uint8Array.of(1));
  const stream = near.query(QUERY);
  await stream[Symbol.asyncIterator]().next();
  const unanswered = near.query(QUERY);
  await new Promise((resolve) => process.nextTick(resolve));
  for (const end of [near, far]) end.onEnd('reset');
  const unknown = { code: ErrorCode.RPC_NETWORK_UNAVAIL, wasSent: true };
  await expect(written).rejects.toMatchObject(unknown);
  await expect(batchesOf(stream)).rejects.toMatchObject(unknown);
  await expect(batchesOf(unanswered)).rejects.toMatchObject(unknown);
  expect(isCancelled).toBe(true);
});

test('a truncated or unknown frame of a stream is refused', () => {
  const { far } = pair({});
  for (const frame of [new Uint8Array(15), new Uint8Array(16).fill(9)])
    expect(() => far.onFrame(STREAM_FRAMES, frame)).toThrow();
});

test('small results of many vgroups take one frame each way', async () => {
  const query = (request: QueryRequest): ResponseStream => {
    const batches = [Uint8Array.of(request.vgId)];
    return { ...streamOf(batches), atOnce: async () => batches };
  };
  const { near, wire } = pair({ query });
  const vgIds = [2, 3, 4] as VgId[];
  const results = vgIds.map((id) => batchesOf(near.query({ ...QUERY, vgId: id })));
  expect(near.isBusy).toBe(true);
  expect(await Promise.all(results)).toEqual(vgIds.map((id) => [Uint8Array.of(id)]));
  expect(near.isBusy).toBe(false);
  expect(wire.vgIds).toEqual([0, 0]);
});
