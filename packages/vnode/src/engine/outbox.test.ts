/** What an outbox sends and when, tested with a port that only records messages. */
import { ErrorCode, type VgId } from '@tdnode/common';
import { ManualClock } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { Outbox } from './outbox.ts';
import type { EnginePort, Scheduler } from './port.ts';
import { AFTER_QUORUM, LATER, type ToEngine } from './protocol.ts';

type Work = Extract<ToEngine, { kind: 'work' }>;

const two = 2 as VgId;
const four = 4 as VgId;
const payload = Uint8Array.of(1, 2, 3);

function newOutbox(queueBytes = 1024) {
  const sent: Work[] = [];
  const all: ToEngine[] = [];
  const clock = new ManualClock();
  const tasks: [when: string, task: () => void][] = [];
  const scheduler: Scheduler = {
    next: (task) => void tasks.push(['next', task]),
    soon: (task) => void tasks.push(['soon', task]),
    later: (ms, task) => {
      tasks.push([`${ms} ms`, task]);
      return () => {};
    },
  };
  const port: EnginePort = {
    post: (message) => {
      all.push(message);
      if (message.kind === 'work') sent.push(message);
    },
    listen: () => {},
    onExit: () => {},
    terminate: async () => {},
  };
  const outbox = new Outbox(port, { clock, scheduler, requester: 0, queueBytes });
  return { outbox, sent, all, clock, tasks };
}

const respond = (outbox: Outbox, { batchId }: Work, versions: number[]): void =>
  outbox.settle([[batchId, ...versions]]);

test('writes accumulate while the engine is busy, and are sent together when it responds', async () => {
  const { outbox, sent } = newOutbox();
  const first = outbox.add(two, 'submit', payload);
  outbox.sendIfIdle();
  const later = [outbox.add(two, 'submit', payload), outbox.add(four, 'submit', payload)];
  outbox.sendIfIdle();
  expect(sent.map((message) => message.vgIds)).toEqual([[2]]);
  respond(outbox, sent[0]!, [1]);
  expect(sent.map((message) => message.vgIds)).toEqual([[2], [2, 4]]);
  expect(await first).toEqual({ version: 1 });
  respond(outbox, sent[1]!, [2, 1]);
  expect(await Promise.all(later)).toEqual([{ version: 2 }, { version: 1 }]);
  expect(outbox.isEmpty).toBe(true);
});

test('frames without writes await no response, and return the spent buffers', () => {
  const { outbox, all } = newOutbox();
  const spent = new ArrayBuffer(8);
  outbox.recycle(spent);
  for (let i = 0; i < 2; i++) {
    outbox.addFrame(two, payload);
    outbox.sendIfIdle();
  }
  expect(all).toMatchObject([{ kind: 'frames', spent: [spent] }, { kind: 'frames' }]);
});

test('send does not wait for the response to the previous batch', () => {
  const { outbox, sent } = newOutbox();
  for (let i = 0; i < 2; i++) {
    void outbox.add(two, 'submit', payload);
    outbox.send();
  }
  expect(sent.length).toBe(2);
});

test('when the engine exits, sent and unsent writes fail with different errors', async () => {
  const { outbox } = newOutbox();
  const sent = outbox.add(two, 'submit', payload);
  outbox.sendIfIdle();
  const waiting = outbox.add(two, 'submit', payload);
  const [inFlightError, unavailableError] = [
    new Error('it may be done'),
    new Error('it is not done'),
  ];
  outbox.fail(inFlightError, unavailableError);
  await expect(sent).rejects.toBe(inFlightError);
  await expect(waiting).rejects.toBe(unavailableError);
});

test('writes for a blocked engine are rejected beyond a limit, and accepted again once it responds', async () => {
  const { outbox, sent } = newOutbox();
  const taken = outbox.add(two, 'submit', new Uint8Array(1025));
  await expect(outbox.add(two, 'submit', payload)).rejects.toMatchObject({
    code: ErrorCode.VND_IS_FLOWCTRL,
  });
  outbox.send();
  await expect(outbox.add(four, 'submit', payload)).rejects.toThrow();
  respond(outbox, sent[0]!, [5]);
  await taken;
  const next = outbox.add(two, 'submit', payload);
  outbox.send();
  respond(outbox, sent[1]!, [6]);
  expect(await next).toEqual({ version: 6 });
});

test('only concurrent writes wait for the end of the event loop iteration', () => {
  const { outbox, sent, tasks } = newOutbox();
  for (const versions of [[1], [2, 3], [4, 5], [6], [7]]) {
    for (let i = 0; i < versions.length; i++) {
      void outbox.add(two, 'submit', payload);
      outbox.sendSoon();
    }
    tasks.at(-1)![1]();
    respond(outbox, sent.at(-1)!, versions);
  }
  expect(tasks.map(([when]) => when)).toEqual(['next', 'next', 'soon', 'soon', 'next']);
  expect(sent).toHaveLength(5);
});

/** The ms from the sending of a batch to the engine's response, and to its result. */
type Times = readonly [turnMs: number, batchMs: number];

/** Returns an outbox whose batches for vgroup 2 have taken these times, with one more under way. */
function afterBatchesOf(times: readonly Times[], answer = AFTER_QUORUM) {
  const made = newOutbox(Infinity);
  const { outbox, sent, clock } = made;
  const begin = (turnMs: number): number => {
    void Promise.allSettled([outbox.add(two, 'submit', payload)]);
    outbox.sendIfIdle();
    clock.advance(turnMs);
    respond(outbox, sent.at(-1)!, [answer]);
    return sent.at(-1)!.batchId;
  };
  for (const [turnMs, batchMs] of times) {
    const batchId = begin(turnMs);
    clock.advance(batchMs - turnMs);
    outbox.settle([], [[batchId, 0, 1]]);
  }
  const batchId = begin(0);
  sent.length = 0;
  return { ...made, batchId };
}

const repeated = (...times: Times): Times[] => Array.from({ length: 40 }, () => times);
const CONGESTED = repeated(3, 9);

test.each([
  ['busy threads', true, CONGESTED, AFTER_QUORUM],
  ['idle threads', false, repeated(0.2, 1), AFTER_QUORUM],
  ['busy threads and a slow network', false, repeated(2, 40), AFTER_QUORUM],
  ['threads that are idle again', false, [...CONGESTED, ...repeated(0.2, 1)], AFTER_QUORUM],
  ['busy threads and no other replicas', false, CONGESTED, LATER],
])('with %s, a write is held: %s', (_, isHeld, times, answer) => {
  const { outbox, sent } = afterBatchesOf(times, answer);
  void outbox.add(two, 'submit', payload);
  outbox.sendIfIdle();
  expect(sent).toHaveLength(isHeld ? 0 : 1);
});

test.each([7, { code: ErrorCode.VND_NOT_SYNCED, text: 'no', detail: undefined }])(
  'held writes go together after the result %o, while frames and other vgroups pass',
  async (outcome) => {
    const { outbox, sent, all, batchId } = afterBatchesOf(CONGESTED);
    const held = [outbox.add(two, 'submit', payload), outbox.add(two, 'submit', payload)];
    outbox.addFrame(two, payload);
    outbox.sendIfIdle();
    expect(all.at(-1)!.kind).toBe('frames');
    void outbox.add(four, 'submit', payload);
    outbox.sendIfIdle();
    respond(outbox, sent[0]!, [1]);
    outbox.settle([], [[batchId, 0, outcome]]);
    expect(sent.map(({ vgIds }) => vgIds)).toEqual([[4], [2]]);
    respond(outbox, sent[1]!, [8, 9]);
    expect(await Promise.all(held)).toEqual([{ version: 8 }, { version: 9 }]);
  },
);

test.each<[string, (made: ReturnType<typeof newOutbox>) => unknown]>([
  ['a change of tables', ({ outbox }) => outbox.add(two, 'change', payload)],
  ['a full batch', ({ outbox }) => outbox.add(two, 'submit', new Uint8Array(128 * 1024))],
  ['a read', ({ outbox }) => outbox.send()],
  ['the timer', ({ tasks }) => tasks.find(([when]) => when === '100 ms')![1]()],
])('%s ends a hold', (_, cause) => {
  const made = afterBatchesOf(CONGESTED);
  const { outbox, sent } = made;
  void outbox.add(two, 'submit', payload);
  outbox.sendIfIdle();
  expect(sent).toEqual([]);
  cause(made);
  outbox.sendIfIdle();
  expect([sent.length, outbox.isEmpty]).toEqual([1, true]);
});
