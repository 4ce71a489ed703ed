import { ErrorCode, TaosError, silentLogger, yieldToEventLoop } from '@tdnode/common';
import type { TransferDefinition, TransferProgress } from '@tdnode/contracts';
import { ManualClock } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import type { TransferRun } from './transfer-run.ts';
import { TransferRunner } from './transfer-runner.ts';

const PIPE = { kind: 'pipe', name: 'p', uid: 1, isPaused: false } as TransferDefinition;

/** A runner whose runs end only when the test ends them. */
class Rig {
  definitions: readonly TransferDefinition[] | undefined = [PIPE];
  readonly clock = new ManualClock();
  readonly progress = new Map<number, TransferProgress>();
  readonly runs: (TransferRun & { fail(error: Error): void })[] = [];
  readonly log: string[] = [];
  readonly #run = (run: TransferRun) =>
    new Promise<void>((_, fail) => void this.runs.push({ ...run, fail }));
  readonly #write = (_: string, line: string) => void this.log.push(line);
  readonly runner = new TransferRunner({
    clock: this.clock,
    logger: { ...silentLogger, warn: this.#write, info: this.#write },
    definitions: () => this.definitions,
    run: { source: this.#run, pipe: this.#run },
    progress: this.progress,
  });

  get last(): TransferRun {
    return this.runs.at(-1)!;
  }

  tick(ms = 100): TransferProgress | undefined {
    this.clock.advance(ms);
    this.runner.tick();
    return this.progress.get(PIPE.uid);
  }

  async end(error = new Error('no route')): Promise<void> {
    this.runs.at(-1)!.fail(error);
    await yieldToEventLoop();
  }

  /** Fails the current run, and returns the ms until the next. */
  async retryDelay(): Promise<number> {
    await this.end();
    const [before, since] = [this.last, this.clock.monotonic()];
    expect(before.signal.aborted).toBe(true);
    while (this.last === before) this.tick();
    return this.clock.monotonic() - since;
  }
}

test('in an outage the delay doubles, the lag grows, and the error is logged once', async () => {
  const rig = new Rig();
  expect(rig.tick()?.status).toBe('connecting');
  rig.last.setLag(rig.clock.now());
  for (const ms of [500, 1000, 2000, 4000, 8000, 10_000, 10_000])
    expect(await rig.retryDelay()).toBe(ms);
  rig.last.setState('connecting');
  expect(rig.tick(0)).toMatchObject({ status: 'failing', error: 'no route', lagMs: 35_500 });
  rig.last.setState('running');
  rig.last.setLag(undefined);
  expect(rig.tick(10_000)).toMatchObject({ status: 'running', error: 'no route', lagMs: 0 });
  expect(rig.log).toEqual(['pipe p failed and is retried: no route', 'pipe p has recovered']);
  expect(await rig.retryDelay()).toBe(500);
});

test.each([
  ['a pause', [{ ...PIPE, isPaused: true }], PIPE],
  ['a move', [], PIPE],
  ['a drop', [], { ...PIPE, uid: 2 }],
  ['being offline', undefined, PIPE],
])('after %s, the next run waits for the end of the last', async (_, between, next) => {
  const rig = new Rig();
  rig.tick();
  rig.definitions = between;
  expect(rig.tick()?.status).toBe('connecting');
  expect(rig.last.signal.aborted).toBe(true);
  rig.definitions = [next];
  rig.tick(60_000);
  expect(rig.runs).toHaveLength(1);
  await rig.end();
  rig.tick();
  expect(rig.runs).toHaveLength(2);
  expect([...rig.progress]).toMatchObject([[next.uid, { status: 'connecting', error: '' }]]);
});

test('rates cover the last ten seconds, and totals outlast a pause', async () => {
  const rig = new Rig();
  rig.tick();
  for (let second = 0; second < 30; second++) {
    rig.last.count({ rows: second < 25 ? 100 : 1, bytes: 7 });
    rig.tick(1000);
  }
  rig.definitions = [{ ...PIPE, isPaused: true }];
  expect(rig.tick()).toMatchObject({ rowsPerSecond: 50.5, bytesPerSecond: 7 });
  await rig.end();
  for (let second = 0; second < 10; second++) rig.tick(1000);
  rig.last.setState('running');
  expect(rig.progress.get(1)).toMatchObject({ status: 'paused', rows: 2505, rowsPerSecond: 0 });
});

test('a problem degrades a transfer until it is cleared, and errors do not flood the log', () => {
  const rig = new Rig();
  rig.tick();
  rig.last.setProblem('t has another type');
  rig.last.setState('copying', '1 of 2 tables');
  for (let i = 0; i < 100; i++) rig.last.noteError(`${i}`.repeat(5000));
  expect(rig.tick()).toMatchObject({ status: 'degraded', detail: 't has another type' });
  rig.last.setProblem(undefined);
  expect(rig.tick()).toMatchObject({
    status: 'copying',
    detail: '1 of 2 tables',
    error: '9'.repeat(1024),
  });
  expect(rig.log).toHaveLength(1);
});

test('a closed runner aborts its runs and starts no more', async () => {
  const rig = new Rig();
  rig.tick();
  const closed = rig.runner.close();
  expect(rig.last.signal.aborted).toBe(true);
  await Promise.all([rig.end(), closed]);
  expect([rig.runner.tick(), rig.runs.length]).toEqual([false, 1]);
});

test('a source outlasts an election, and starts again at once when it is altered', async () => {
  const rig = new Rig();
  const source = { ...PIPE, kind: 'source' } as const;
  rig.definitions = [source];
  rig.tick();
  rig.definitions = [{ ...source, source: { revision: 1 } } as TransferDefinition];
  rig.tick();
  await rig.end();
  rig.definitions = undefined;
  rig.tick(59_000);
  expect(rig.runs.map(({ signal }) => signal.aborted)).toEqual([true, false]);
  rig.tick(1000);
  expect(rig.last.signal.aborted).toBe(true);
});

test.each([
  [new TaosError(ErrorCode.MND_NO_RIGHTS, 'Refused', { detail: 'no grant' }), 'Refused: no grant'],
  [new AggregateError([new Error('no IPv6'), new Error('no IPv4')]), 'no IPv6; no IPv4'],
  [new AggregateError([new Error('no IPv6')], 'no route'), 'no route'],
])('the reason of a failure is shown: %#', async (failure, error) => {
  const rig = new Rig();
  rig.tick();
  await rig.end(failure);
  expect(rig.tick()).toMatchObject({ status: 'failing', error });
});

test('a restart aborts only the matching runs, and ends their delay', async () => {
  const rig = new Rig();
  rig.definitions = [{ ...PIPE, name: 'other', uid: 2 }, PIPE];
  const restart = () => rig.runner.restart(({ name }) => name === PIPE.name);
  rig.tick();
  restart();
  expect(rig.runs.map(({ signal }) => signal.aborted)).toEqual([false, true]);
  await rig.end();
  expect(rig.tick(0)).toMatchObject({ status: 'connecting', error: '' });
  await rig.end();
  restart();
  rig.tick(0);
  expect(rig.runs).toHaveLength(4);
  expect(await rig.retryDelay()).toBe(500);
});

test('totals outlast an election, but not a move', async () => {
  const rig = new Rig();
  rig.tick();
  rig.last.count({ rows: 3 });
  rig.definitions = undefined;
  rig.tick();
  await rig.end();
  expect(rig.tick()?.rows).toBe(3);
  rig.definitions = [];
  expect(rig.tick()).toBeUndefined();
});

test('a new source does not wait for the session of a dropped one with its name', () => {
  const rig = new Rig();
  const source = { ...PIPE, kind: 'source' } as const;
  const ending = { ...source, uid: 2, source: { session: 'ending' } } as TransferDefinition;
  rig.definitions = [ending, source];
  rig.tick();
  expect(rig.runs.map(({ definition }) => definition.uid)).toEqual([2, 1]);
});
