/**
 * The fate of calls, queries and writes when an engine exits, tested with fake engines that only
 * record messages.
 */
import { ErrorCode, silentLogger, type VgId } from '@tdnode/common';
import { ManualClock } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { EngineClient } from './engine-client.ts';
import { EngineSupervisor } from './engine-supervisor.ts';
import { nodeScheduler, type StartEngine } from './port.ts';
import type { FromEngine, ToEngine } from './protocol.ts';

const vgId = 2 as VgId;
const payload = Uint8Array.of(1, 2, 3);

/** One incarnation of a fake engine. */
interface Incarnation {
  readonly dnodeId: number | undefined;
  readonly sent: ToEngine[];
  emit: (message: FromEngine) => void;
  end: (error: Error) => void;
}

function newEngine(): { readonly start: StartEngine; readonly incarnations: Incarnation[] } {
  const incarnations: Incarnation[] = [];
  const start: StartEngine = (dnodeId) => {
    const incarnation: Incarnation = { dnodeId, sent: [], emit: () => {}, end: () => {} };
    incarnations.push(incarnation);
    return {
      post: (message: ToEngine) => void incarnation.sent.push(message),
      listen: (receive: Incarnation['emit']) => void (incarnation.emit = receive),
      onExit: (gone: Incarnation['end']) => void (incarnation.end = gone),
      terminate: async () => {},
    };
  };
  return { start, incarnations };
}

interface Fixture {
  readonly supervisor: EngineSupervisor;
  readonly incarnations: Incarnation[];
  readonly lost: Error[];
  readonly clock: ManualClock;
  /** The backoff timers that were set, each with a function that fires it. */
  readonly pauses: { readonly ms: number; readonly end: () => void }[];
}

function newSupervisor(): Fixture {
  const { start, incarnations } = newEngine();
  const lost: Error[] = [];
  const clock = new ManualClock();
  const pauses: Fixture['pauses'] = [];
  const later = (ms: number, end: () => void): (() => void) => {
    pauses.push({ ms, end });
    return () => {};
  };
  const supervisor = new EngineSupervisor(0, start, {
    clock,
    scheduler: { soon: (task) => task(), later },
    logger: silentLogger,
    receive: () => {},
    onLost: (error) => void lost.push(error),
  });
  return { supervisor, incarnations, lost, clock, pauses };
}

const OUT_OF_MEMORY = new Error('out of memory');

const iterate = (stream) => stream[Symbol.asyncIterator]();

test('requests in progress fail when an engine exits, and unsent ones go to the restarted engine', async () => {
  const { supervisor, incarnations, lost } = newSupervisor();
  incarnations[0]!.emit({ kind: 'ready', vnodes: [] });
  supervisor.identify(7);
  const sent = supervisor.outbox.add(vgId, 'submit', payload);
  const call = supervisor.call('stats', { vgId });
  const query = iterate(supervisor.read({ method: 'query', request: { vgId, fragment: {} } }));
  const step = query.next();
  const staged = supervisor.outbox.add(vgId, 'submit', payload);
  incarnations[0]!.end(OUT_OF_MEMORY);

  const mayHaveArrived = { code: ErrorCode.VND_APP_ERROR, wasSent: true };
  await expect(sent).rejects.toMatchObject(mayHaveArrived);
  await expect(call).rejects.toMatchObject(mayHaveArrived);
  await expect(step).rejects.toMatchObject({ code: ErrorCode.VND_MSG_NOT_PROCESSED });
  expect(incarnations).toHaveLength(2);
  expect(incarnations[1]!.dnodeId).toBe(7);
  const work = incarnations[1]!.sent.find((message) => message.kind === 'work');
  incarnations[1]!.emit({ kind: 'ready', vnodes: [] });
  supervisor.outbox.settle([[work!.batchId, 5]]);
  expect(await staged).toEqual({ version: 5 });
  expect(lost).toEqual([]);
});

test('an engine that exits before its vnodes are open is not restarted, and requests fail at once', async () => {
  const { supervisor, incarnations, lost } = newSupervisor();
  incarnations[0]!.end(OUT_OF_MEMORY);
  expect(incarnations).toHaveLength(1);
  expect(lost).toHaveLength(1);
  const refusal = { code: ErrorCode.VND_APP_ERROR };
  await expect(supervisor.outbox.add(vgId, 'submit', payload)).rejects.toMatchObject(refusal);
  const call = supervisor.call('stats', { vgId });
  await expect(call).rejects.toMatchObject(refusal);
  const query = iterate(supervisor.read({ method: 'query', request: { vgId, fragment: {} } }));
  await expect(query.next()).rejects.toMatchObject(refusal);
});

test('an engine that keeps crashing is restarted with a growing backoff, during which requests fail', async () => {
  const { supervisor, incarnations, clock, pauses, lost } = newSupervisor();
  const endLast = (): void => {
    incarnations.at(-1)!.emit({ kind: 'ready', vnodes: [] });
    incarnations.at(-1)!.end(OUT_OF_MEMORY);
  };
  endLast();
  expect([incarnations.length, pauses.length]).toEqual([2, 0]);
  for (const [i, ms] of [1000, 2000, 4000, 8000, 16_000, 32_000, 60_000, 60_000].entries()) {
    endLast();
    expect([pauses.at(-1)!.ms, supervisor.isRunning]).toEqual([ms, false]);
    const surelyNotDone = { code: ErrorCode.VND_APP_ERROR, wasSent: false };
    await expect(supervisor.outbox.add(vgId, 'submit', payload)).rejects.toMatchObject(
      surelyNotDone,
    );
    pauses.at(-1)!.end();
    expect([incarnations.length, supervisor.isRunning]).toEqual([i + 3, true]);
  }
  const written = supervisor.outbox.add(vgId, 'submit', payload);
  supervisor.outbox.send();
  const work = incarnations.at(-1)!.sent.find((message) => message.kind === 'work')!;
  supervisor.outbox.settle([[work.batchId, 5]]);
  expect(await written).toEqual({ version: 5 });

  clock.advance(3_600_000);
  endLast();
  expect([incarnations.length, pauses.length, lost]).toEqual([11, 8, []]);
});

test('a client is ready when every engine is, even if one restarted in the meantime', async () => {
  const [one, other] = [newEngine(), newEngine()];
  const starting = EngineClient.start([one.start, other.start], {
    scheduler: nodeScheduler,
    logger: silentLogger,
  });
  const vnodeOf = (id: number) => [{ vgId: id as VgId, error: undefined, optionsHash: undefined }];
  one.incarnations[0]!.emit({ kind: 'ready', vnodes: vnodeOf(2) });
  one.incarnations[0]!.end(OUT_OF_MEMORY);
  one.incarnations[1]!.emit({ kind: 'ready', vnodes: vnodeOf(2) });
  other.incarnations[0]!.emit({ kind: 'ready', vnodes: vnodeOf(3) });
  expect((await starting).opened.map((vnode) => vnode.vgId)).toEqual([2, 3]);
});
