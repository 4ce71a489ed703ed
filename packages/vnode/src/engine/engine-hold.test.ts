/**
 * The fate of calls, queries and writes when an engine exits, tested with fake engines that only
 * record messages.
 */
import { ErrorCode, silentLogger, type VgId } from '@tdnode/common';
import { ManualClock } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { EngineClient } from './engine-client.ts';
import { EngineHold } from './engine-hold.ts';
import { nodeScheduler, type StartEngine } from './port.ts';
import type { FromEngine, ToEngine } from './protocol.ts';

const vgId = 2 as VgId;
const payload = Uint8Array.of(1, 2, 3);

/** One incarnation of a fake engine. */
interface Life {
  readonly dnodeId: number | undefined;
  readonly sent: ToEngine[];
  say: (message: FromEngine) => void;
  end: (error: Error) => void;
}

function newEngine(): { readonly start: StartEngine; readonly lives: Life[] } {
  const lives: Life[] = [];
  const start: StartEngine = (dnodeId) => {
    const life: Life = { dnodeId, sent: [], say: () => {}, end: () => {} };
    lives.push(life);
    return {
      post: (message: ToEngine) => void life.sent.push(message),
      listen: (receive: Life['say']) => void (life.say = receive),
      onGone: (gone: Life['end']) => void (life.end = gone),
      terminate: async () => {},
    };
  };
  return { start, lives };
}

interface NewHold {
  readonly hold: EngineHold;
  readonly lives: Life[];
  readonly lost: Error[];
  readonly clock: ManualClock;
  /** The backoff timers that were set, each with a function that fires it. */
  readonly pauses: { readonly ms: number; readonly end: () => void }[];
}

function newHold(): NewHold {
  const { start, lives } = newEngine();
  const lost: Error[] = [];
  const clock = new ManualClock();
  const pauses: NewHold['pauses'] = [];
  const later = (ms: number, end: () => void): (() => void) => {
    pauses.push({ ms, end });
    return () => {};
  };
  const hold = new EngineHold(0, start, {
    clock,
    scheduler: { soon: (task) => task(), later },
    logger: silentLogger,
    receive: () => {},
    onLost: (error) => void lost.push(error),
  });
  return { hold, lives, lost, clock, pauses };
}

const OUT_OF_MEMORY = new Error('out of memory');

const iterate = (stream) => stream[Symbol.asyncIterator]();

test('requests in progress fail when an engine exits, and unsent ones go to the restarted engine', async () => {
  const { hold, lives, lost } = newHold();
  lives[0]!.say({ kind: 'ready', vnodes: [] });
  hold.identify(7);
  const sent = hold.outbox.add(vgId, 'submit', payload);
  const call = hold.call('stats', { vgId });
  const query = iterate(hold.read({ method: 'query', request: { vgId, fragment: {} } }));
  const step = query.next();
  const staged = hold.outbox.add(vgId, 'submit', payload);
  lives[0]!.end(OUT_OF_MEMORY);

  const mayHaveArrived = { code: ErrorCode.VND_APP_ERROR, wasSent: true };
  await expect(sent).rejects.toMatchObject(mayHaveArrived);
  await expect(call).rejects.toMatchObject(mayHaveArrived);
  await expect(step).rejects.toMatchObject({ code: ErrorCode.VND_MSG_NOT_PROCESSED });
  expect(lives).toHaveLength(2);
  expect(lives[1]!.dnodeId).toBe(7);
  const work = lives[1]!.sent.find((message) => message.kind === 'work');
  lives[1]!.say({ kind: 'ready', vnodes: [] });
  hold.outbox.settle({ flush: work!.flush, versions: [5], errors: [] });
  expect(await staged).toEqual({ version: 5 });
  expect(lost).toEqual([]);
});

test('an engine that exits before its vnodes are open is not restarted, and requests fail at once', async () => {
  const { hold, lives, lost } = newHold();
  lives[0]!.end(OUT_OF_MEMORY);
  expect(lives).toHaveLength(1);
  expect(lost).toHaveLength(1);
  const refusal = { code: ErrorCode.VND_APP_ERROR };
  await expect(hold.outbox.add(vgId, 'submit', payload)).rejects.toMatchObject(refusal);
  const call = hold.call('stats', { vgId });
  await expect(call).rejects.toMatchObject(refusal);
  const query = iterate(hold.read({ method: 'query', request: { vgId, fragment: {} } }));
  await expect(query.next()).rejects.toMatchObject(refusal);
});

test('an engine that keeps crashing is restarted with a growing backoff, during which requests fail', async () => {
  const { hold, lives, clock, pauses, lost } = newHold();
  const endLast = (): void => {
    lives.at(-1)!.say({ kind: 'ready', vnodes: [] });
    lives.at(-1)!.end(OUT_OF_MEMORY);
  };
  endLast();
  expect([lives.length, pauses.length]).toEqual([2, 0]);
  for (const [i, ms] of [1000, 2000, 4000, 8000, 16_000, 32_000, 60_000, 60_000].entries()) {
    endLast();
    expect([pauses.at(-1)!.ms, hold.isThere]).toEqual([ms, false]);
    const surelyNotDone = { code: ErrorCode.VND_APP_ERROR, wasSent: false };
    await expect(hold.outbox.add(vgId, 'submit', payload)).rejects.toMatchObject(surelyNotDone);
    pauses.at(-1)!.end();
    expect([lives.length, hold.isThere]).toEqual([i + 3, true]);
  }
  const written = hold.outbox.add(vgId, 'submit', payload);
  hold.outbox.flush();
  const work = lives.at(-1)!.sent.find((message) => message.kind === 'work')!;
  hold.outbox.settle({ flush: work.flush, versions: [5], errors: [] });
  expect(await written).toEqual({ version: 5 });

  clock.advance(3_600_000);
  endLast();
  expect([lives.length, pauses.length, lost]).toEqual([11, 8, []]);
});

test('a client is ready when every engine is, even if one restarted in the meantime', async () => {
  const [one, other] = [newEngine(), newEngine()];
  const starting = EngineClient.start([one.start, other.start], {
    scheduler: nodeScheduler,
    logger: silentLogger,
  });
  const vnodeOf = (id: number) => [{ vgId: id as VgId, error: undefined, optionsHash: undefined }];
  one.lives[0]!.say({ kind: 'ready', vnodes: vnodeOf(2) });
  one.lives[0]!.end(OUT_OF_MEMORY);
  one.lives[1]!.say({ kind: 'ready', vnodes: vnodeOf(2) });
  other.lives[0]!.say({ kind: 'ready', vnodes: vnodeOf(3) });
  expect((await starting).opened.map((vnode) => vnode.vgId)).toEqual([2, 3]);
});
