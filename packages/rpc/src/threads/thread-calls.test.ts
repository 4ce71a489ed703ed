/**
 * Tests that calls between threads behave like calls between dnodes. Both ends run in one thread,
 * and their messages are cloned in transit.
 */
import { count, text } from '@tdnode/codec';
import { ErrorCode, TaosError, type VgId } from '@tdnode/common';
import { NetworkError, call, stream, vnodeWrite, type ResponseStream } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { ThreadCalls, type ThreadMessage } from './thread-calls.ts';
import { STREAM_CREDIT } from './thread-stream.ts';

const double = call({
  name: 'test.double',
  request: count,
  response: count,
  isIdempotent: true,
});
const fail = call({
  name: 'test.fail',
  request: text(9),
  response: count,
  isIdempotent: true,
});
const listing = stream({ name: 'test.items', request: count, isIdempotent: true });

/** Two connected ends, and a record of the batches that they post. */
function pair(): {
  caller: ThreadCalls;
  callee: ThreadCalls;
  posted: (readonly ThreadMessage[])[];
} {
  const posted: (readonly ThreadMessage[])[] = [];
  const ends: ThreadCalls[] = [];
  const endTo = (other: number): ThreadCalls =>
    new ThreadCalls({
      post: (messages, transfer) => {
        const message = structuredClone(messages, { transfer: [...transfer] });
        posted.push(message);
        ends[other]!.receive(message);
      },
      soon: (task) => void setImmediate(task),
    });
  ends.push(endTo(1), endTo(0));
  return { caller: ends[0]!, callee: ends[1]!, posted };
}

/** A stream of `items` one-byte items, which records in `taken` those it has produced. */
function source(items: number, taken: number[], onCancel: () => void = () => {}): ResponseStream {
  return {
    cancel: onCancel,
    async *[Symbol.asyncIterator]() {
      for (let i = 0; i < items; i++) {
        taken.push(i);
        yield Uint8Array.of(i);
      }
    },
  };
}

const settle = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, 5));

test('the calls of one event loop iteration are posted together, as are their responses', async () => {
  const { caller, callee, posted } = pair();
  callee.handle(double, async (value) => value * 2);
  const answers = await Promise.all([1, 2, 3].map((value) => caller.call('', double, value)));
  expect(answers).toEqual([2, 4, 6]);
  expect(posted.map((messages) => messages.length)).toEqual([3, 3]);
});

test('a payload that is a view into a larger buffer arrives intact and leaves that buffer usable', async () => {
  const { caller, callee } = pair();
  const written: string[] = [];
  callee.handle(vnodeWrite, async ({ payload }) => {
    written.push(Buffer.from(payload).toString());
    return { version: 7 };
  });
  const memory = Buffer.from('..rows..');
  const write = { vgId: 2 as VgId, kind: 'submit', payload: memory.subarray(2, 6) } as const;
  expect(await caller.call('', vnodeWrite, write)).toEqual({ version: 7 });
  expect([written, memory.toString()]).toEqual([['rows'], '..rows..']);
});

test('an error arrives unchanged, and an unknown call fails', async () => {
  const { caller, callee } = pair();
  callee.handle(fail, async (why) => {
    throw new TaosError(ErrorCode.VND_IS_FULL, undefined, { detail: why });
  });
  await expect(caller.call('', fail, 'full')).rejects.toMatchObject({
    code: ErrorCode.VND_IS_FULL,
    detail: 'full',
  });
  await expect(caller.call('', double, 1)).rejects.toThrow(TaosError);
});

test.each([true, false])('a NetworkError keeps wasSent %s', async (wasSent) => {
  const { caller, callee } = pair();
  callee.handle(fail, async (why) => {
    throw new NetworkError(ErrorCode.RPC_NETWORK_UNAVAIL, wasSent, why);
  });
  const response = caller.call('', fail, 'broke');
  await expect(response).rejects.toThrow(NetworkError);
  await expect(response).rejects.toMatchObject({ wasSent, detail: 'broke' });
});

test('a stream runs ahead of its reader by a bounded number of items', async () => {
  const { caller, callee } = pair();
  const taken: number[] = [];
  callee.handleStream(listing, () => source(30, taken));
  const stream = caller.stream('', listing, 0);
  await settle();
  expect(taken).toHaveLength(STREAM_CREDIT + 1);
  const read: number[] = [];
  for await (const item of stream) read.push(item[0]!);
  expect(read).toEqual(Array.from({ length: 30 }, (_, i) => i));
});

test('a reader that stops cancels the source', async () => {
  const { caller, callee } = pair();
  let isCancelled = false;
  const taken: number[] = [];
  callee.handleStream(listing, () => source(100, taken, () => (isCancelled = true)));
  for await (const item of caller.stream('', listing, 0)) if (item[0] === 3) break;
  await settle();
  expect([isCancelled, taken.length < 100]).toEqual([true, true]);
});

test('an error after the first items reaches the reader', async () => {
  const { caller, callee } = pair();
  callee.handleStream(listing, () => ({
    cancel: () => {},
    async *[Symbol.asyncIterator]() {
      yield Uint8Array.of(1);
      throw new TaosError(ErrorCode.VND_NOT_SYNCED);
    },
  }));
  const read: number[] = [];
  const reading = async (): Promise<void> => {
    for await (const item of caller.stream('', listing, 0)) read.push(item[0]!);
  };
  await expect(reading()).rejects.toMatchObject({ code: ErrorCode.VND_NOT_SYNCED });
  expect(read).toEqual([1]);
});

test("aborting a call aborts its handler's signal", async () => {
  const { caller, callee } = pair();
  let gone: AbortSignal | undefined;
  callee.handle(double, (_value, { signal }) => {
    gone = signal;
    return new Promise<number>(() => {});
  });
  const controller = new AbortController();
  const calling = caller.call('', double, 1, { signal: controller.signal });
  await settle();
  controller.abort();
  await expect(calling).rejects.toThrow(NetworkError);
  await settle();
  expect(gone?.aborted).toBe(true);
});

test('pending and later calls fail once the other thread has exited', async () => {
  const { caller, callee } = pair();
  callee.handle(double, () => new Promise<number>(() => {}));
  callee.handleStream(listing, () => source(1, []));
  const calling = caller.call('', double, 1);
  const stream = caller.stream('', listing, 0);
  caller.end('it has ended');
  await expect(calling).rejects.toMatchObject({ wasSent: true, detail: 'it has ended' });
  await expect(caller.call('', double, 2)).rejects.toThrow(NetworkError);
  await expect(stream[Symbol.asyncIterator]().next()).rejects.toThrow(NetworkError);
});
