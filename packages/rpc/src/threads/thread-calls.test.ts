/** Aim: calls between threads behave as those between dnodes. Method: two ends in one thread, whose parcels are cloned on the way. */
import { count, text } from '@tdnode/codec';
import { ErrorCode, TaosError, type VgId } from '@tdnode/common';
import { NetworkError, call, stream, vnodeWrite, type ResponseStream } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import { ThreadCalls, type Parcel } from './thread-calls.ts';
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

/** Two ends, and what one posts to the other. */
function pair(): { asker: ThreadCalls; answerer: ThreadCalls; posted: (readonly Parcel[])[] } {
  const posted: (readonly Parcel[])[] = [];
  const ends: ThreadCalls[] = [];
  const endTo = (other: number): ThreadCalls =>
    new ThreadCalls({
      post: (parcels, transfer) => {
        const message = structuredClone(parcels, { transfer: [...transfer] });
        posted.push(message);
        ends[other]!.receive(message);
      },
      soon: (task) => void setImmediate(task),
    });
  ends.push(endTo(1), endTo(0));
  return { asker: ends[0]!, answerer: ends[1]!, posted };
}

/** A source of so many items of one byte. */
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

const turn = (): Promise<void> => new Promise((resolve) => setTimeout(resolve, 5));

test('what is asked in one turn leaves as one message, and is answered by one', async () => {
  const { asker, answerer, posted } = pair();
  answerer.handle(double, async (value) => value * 2);
  const answers = await Promise.all([1, 2, 3].map((value) => asker.call('', double, value)));
  expect(answers).toEqual([2, 4, 6]);
  expect(posted.map((parcels) => parcels.length)).toEqual([3, 3]);
});

test('a write keeps its bytes, whatever else lies in their memory', async () => {
  const { asker, answerer } = pair();
  const written: string[] = [];
  answerer.handle(vnodeWrite, async ({ payload }) => {
    written.push(Buffer.from(payload).toString());
    return { version: 7 };
  });
  const memory = Buffer.from('..rows..');
  const write = { vgId: 2 as VgId, kind: 'submit', payload: memory.subarray(2, 6) } as const;
  expect(await asker.call('', vnodeWrite, write)).toEqual({ version: 7 });
  expect([written, memory.toString()]).toEqual([['rows'], '..rows..']);
});

test('an error travels whole; an unknown call is one', async () => {
  const { asker, answerer } = pair();
  answerer.handle(fail, async (why) => {
    throw new TaosError(ErrorCode.VND_IS_FULL, undefined, { detail: why });
  });
  await expect(asker.call('', fail, 'full')).rejects.toMatchObject({
    code: ErrorCode.VND_IS_FULL,
    detail: 'full',
  });
  await expect(asker.call('', double, 1)).rejects.toThrow(TaosError);
});

test('a stream runs ahead of its reader by a bounded number of items', async () => {
  const { asker, answerer } = pair();
  const taken: number[] = [];
  answerer.handleStream(listing, () => source(30, taken));
  const stream = asker.stream('', listing, 0);
  await turn();
  expect(taken).toHaveLength(STREAM_CREDIT + 1);
  const read: number[] = [];
  for await (const item of stream) read.push(item[0]!);
  expect(read).toEqual(Array.from({ length: 30 }, (_, i) => i));
});

test('a reader that leaves ends the source', async () => {
  const { asker, answerer } = pair();
  let isCancelled = false;
  const taken: number[] = [];
  answerer.handleStream(listing, () => source(100, taken, () => (isCancelled = true)));
  for await (const item of asker.stream('', listing, 0)) if (item[0] === 3) break;
  await turn();
  expect([isCancelled, taken.length < 100]).toEqual([true, true]);
});

test('a stream that fails behind its first items tells its reader why', async () => {
  const { asker, answerer } = pair();
  answerer.handleStream(listing, () => ({
    cancel: () => {},
    async *[Symbol.asyncIterator]() {
      yield Uint8Array.of(1);
      throw new TaosError(ErrorCode.VND_NOT_SYNCED);
    },
  }));
  const read: number[] = [];
  const reading = async (): Promise<void> => {
    for await (const item of asker.stream('', listing, 0)) read.push(item[0]!);
  };
  await expect(reading()).rejects.toMatchObject({ code: ErrorCode.VND_NOT_SYNCED });
  expect(read).toEqual([1]);
});

test('a call that is given up is known to its handler', async () => {
  const { asker, answerer } = pair();
  let gone: AbortSignal | undefined;
  answerer.handle(double, (_value, { signal }) => {
    gone = signal;
    return new Promise<number>(() => {});
  });
  const controller = new AbortController();
  const calling = asker.call('', double, 1, { signal: controller.signal });
  await turn();
  controller.abort();
  await expect(calling).rejects.toThrow(NetworkError);
  await turn();
  expect(gone?.aborted).toBe(true);
});

test('when the other thread has ended, whoever waits and whoever asks later is told', async () => {
  const { asker, answerer } = pair();
  answerer.handle(double, () => new Promise<number>(() => {}));
  answerer.handleStream(listing, () => source(1, []));
  const calling = asker.call('', double, 1);
  const stream = asker.stream('', listing, 0);
  asker.end('it has ended');
  await expect(calling).rejects.toMatchObject({ wasSent: true, detail: 'it has ended' });
  await expect(asker.call('', double, 2)).rejects.toThrow(NetworkError);
  await expect(stream[Symbol.asyncIterator]().next()).rejects.toThrow(NetworkError);
});
