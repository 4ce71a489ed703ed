/** What an outbox sends and when, tested with a port that only records messages. */
import { ErrorCode, type VgId } from '@tdnode/common';
import { expect, test } from 'vitest';
import { Outbox } from './outbox.ts';
import type { EnginePort, Scheduler } from './port.ts';
import type { ToEngine } from './protocol.ts';

type Work = Extract<ToEngine, { kind: 'work' }>;

const two = 2 as VgId;
const four = 4 as VgId;
const payload = Uint8Array.of(1, 2, 3);

function newOutbox(): { readonly outbox: Outbox; readonly sent: Work[]; readonly all: ToEngine[] } {
  const sent: Work[] = [];
  const all: ToEngine[] = [];
  const port: EnginePort = {
    post: (message) => {
      all.push(message);
      if (message.kind === 'work') sent.push(message);
    },
    listen: () => {},
    onExit: () => {},
    terminate: async () => {},
  };
  return { outbox: new Outbox(port, 0, 1024), sent, all };
}

const respond = (outbox: Outbox, { batchId }: Work, versions: number[]): void =>
  outbox.settle([batchId, ...versions]);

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
  const { outbox, sent } = newOutbox();
  const tasks: [string, () => void][] = [];
  const scheduler: Scheduler = {
    next: (task) => void tasks.push(['next', task]),
    soon: (task) => void tasks.push(['soon', task]),
    later: () => () => {},
  };
  for (const versions of [[1], [2, 3], [4, 5], [6], [7]]) {
    for (let i = 0; i < versions.length; i++) {
      void outbox.add(two, 'submit', payload);
      outbox.sendSoon(scheduler);
    }
    tasks.at(-1)![1]();
    respond(outbox, sent.at(-1)!, versions);
  }
  expect(tasks.map(([when]) => when)).toEqual(['next', 'next', 'soon', 'soon', 'next']);
  expect(sent).toHaveLength(5);
});
