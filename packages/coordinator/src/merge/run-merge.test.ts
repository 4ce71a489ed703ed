/**
 * Small results are merged on the calling thread and large ones on a merge thread, with the same
 * rows and no leaks.
 */
import { setImmediate as nextIteration } from 'node:timers/promises';
import {
  Account,
  ErrorCode,
  PAGE_BYTES,
  ResourcePool,
  ScratchDisk,
  SqlType,
  StopController,
  TaosError,
  encodeBatch,
  f64Vector,
  silentLogger,
  timeZone,
  vectorValue,
  type Batch,
} from '@tdnode/common';
import { failureOf, rightsChecked } from '@tdnode/contracts';
import { QueryMemory, planSelect, type PlanEnvironment, type PlanHost } from '@tdnode/query';
import { parseStatement, type SelectStatement } from '@tdnode/sql';
import { MemoryFileSystem, until } from '@tdnode/testkit';
import { expect, onTestFinished, test, vi } from 'vitest';
import type { MergePort } from './merge-port.ts';
import { BatchQueue } from './batch-queue.ts';
import { MergeService } from './merge-service.ts';
import { MergeThreads } from './merge-threads.ts';
import { planRequestOf } from './planning.ts';
import { runMerge } from './run-merge.ts';
import type { FromMerge } from './protocol.ts';

const BATCH_ROWS = 4096;

const schema = {
  version: 1,
  columns: [{ name: 'ts', type: SqlType.TIMESTAMP, bytes: 8, colId: 1 }],
  tags: [{ name: 'a', type: SqlType.INT, bytes: 4, colId: 1 }],
};

const environment = {
  table: () =>
    rightsChecked(
      { uid: 1, db: 'd', name: 'st', kind: 'stable', vgId: 0, schema } as const,
      'no user',
    ),
  vgroups: () => [2, 3],
  db: 'd',
  now: 1_700_000_000_000,
  precision: 'ms',
  timeZone: timeZone('Asia/Kolkata'),
  dialect: 3,
  memoryBudgetBytes: 1 << 30,
} as unknown as PlanEnvironment;

/** Selects the distinct values of two vnodes, in order. */
const plan = planSelect(
  parseStatement('select distinct a from st', { dialect: 2 }) as SelectStatement,
  {
    ...environment,
    dialect: 2,
  },
);

/** Runs merge services on this thread, copying messages as between threads. */
class Ports {
  started = 0;
  ended = 0;
  kill: (() => void) | undefined;

  readonly start = (): MergePort => {
    this.started++;
    let receive: (message: FromMerge) => void = () => undefined;
    const service = new MergeService({
      post: (message) => queueMicrotask(() => receive(structuredClone(message))),
    });
    return {
      post: (message) => service.receive(structuredClone(message)),
      listen: (listener) => (receive = listener),
      onExit: (gone) => (this.kill = () => gone(new Error('killed'))),
      terminate: () => {
        this.ended++;
      },
    };
  };
}

class World {
  readonly ports = new Ports();
  readonly memory = { isNearlyFull: false, pressure: 0 };
  readonly merges = new MergeThreads(silentLogger, this.ports.start, this.memory);
  readonly abort = new AbortController();
  open = 0;

  /** Each vnode sends `batches` batches. The second repeats half of the first one's values. */
  host(batches: number, onBatch?: (n: number) => void): PlanHost {
    const stream = async function* (this: World, first: number): AsyncGenerator<Uint8Array> {
      this.open++;
      try {
        for (let b = 0; b < batches; b++) {
          onBatch?.(b);
          const from = first + b * BATCH_ROWS;
          const data = Float64Array.from({ length: BATCH_ROWS }, (_, i) => from + i);
          yield encodeBatch({ rows: BATCH_ROWS, columns: [f64Vector(data)] });
        }
      } finally {
        this.open--;
      }
    };
    return {
      open: ({ vgId }) => stream.call(this, vgId === 2 ? 0 : (batches * BATCH_ROWS) / 2),
      isDue: () => false,
      pause: () => new Promise((resolve) => setImmediate(resolve)),
    };
  }

  result(host: PlanHost): AsyncGenerator<Batch> {
    const { merges, abort } = this;
    const signal = AbortSignal.any([abort.signal]);
    return runMerge(plan, { ...host, account: new Account(undefined, undefined, signal) }, merges);
  }

  async rows(host: PlanHost): Promise<number[]> {
    const rows: number[] = [];
    for await (const batch of this.result(host))
      for (let i = 0; i < batch.rows; i++) rows.push(vectorValue(batch.columns[0]!, i) as number);
    return rows;
  }
}

test.each([
  ['little', 4, 0],
  ['much', 60, 1],
])('%s', async (_name, batches, threads) => {
  const world = new World();
  const rows = await world.rows(world.host(batches));
  expect(rows).toEqual(Array.from({ length: batches * 1.5 * BATCH_ROWS }, (_, i) => i));
  expect(world.ports.started).toBe(threads);
  await until(() => expect(world.open).toBe(0));
  // The thread is reused, and `close` terminates it.
  await world.rows(world.host(batches));
  expect(world.ports.started).toBe(threads);
  world.merges.close();
  expect(world.ports.ended).toBe(threads);
});

test('a fragment that fails in mid-stream fails the query and closes the others', async () => {
  const world = new World();
  const host = world.host(60, (n) => {
    if (n === 50) throw new TaosError(ErrorCode.VND_IS_DROPPING);
  });
  await expect(world.rows(host)).rejects.toMatchObject({ code: ErrorCode.VND_IS_DROPPING });
  await until(() => expect(world.open).toBe(0));
});

test('killing a query terminates its thread at once', async () => {
  const world = new World();
  const host = world.host(1000, (n) => {
    if (n === 100) world.abort.abort(new TaosError(ErrorCode.TSC_QUERY_CANCELLED));
  });
  await expect(world.rows(host)).rejects.toMatchObject({ code: ErrorCode.TSC_QUERY_CANCELLED });
  expect(world.ports.ended).toBe(1);
  await until(() => expect(world.open).toBe(0));
});

test('a thread that exits fails only its own query', async () => {
  const world = new World();
  const host = world.host(100, (n) => {
    if (n === 90) world.ports.kill!();
  });
  await expect(world.rows(host)).rejects.toMatchObject({ code: ErrorCode.QRY_APP_ERROR });
  await expect(world.rows(world.host(60))).resolves.toHaveLength(90 * BATCH_ROWS);
  expect(world.ports.started).toBe(2);
});

test('one idle thread is kept until memory is short', async () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  onTestFinished(() => void vi.useRealTimers());
  const world = new World();
  await Promise.all([world.rows(world.host(60)), world.rows(world.host(60))]);
  vi.advanceTimersByTime(3_600_000);
  expect(world.ports).toMatchObject({ started: 2, ended: 1 });
  world.memory.pressure = 0.1;
  vi.advanceTimersByTime(10_000);
  expect(world.ports.ended).toBe(2);
});

test('an idle thread that exits is not reused', async () => {
  const world = new World();
  await world.rows(world.host(60));
  world.ports.kill!();
  await expect(world.rows(world.host(60))).resolves.toHaveLength(90 * BATCH_ROWS);
  expect(world.ports.started).toBe(2);
});

test('clients that stop reading do not block other queries', async () => {
  const world = new World();
  const stalled = Array.from({ length: 10 }, () => world.result(world.host(20)));
  for (const result of stalled) expect((await result.next()).done).toBe(false);
  await expect(world.rows(world.host(20))).resolves.toHaveLength(30 * BATCH_ROWS);
  for (const result of stalled) await result.return(undefined);
  await until(() => expect(world.open).toBe(0));
});

test.each([
  "select upper('abc'), 9007199254740993, count(*) from st where ts > '2024-01-01' and ts < now interval(1d)",
  'with c as (select ts, a from d.st) select * from c x join c y on x.ts = y.ts',
  "select a from st where tbname like 'a%' union select 1 order by 1",
])('a merge thread makes the same plan of %s', async (sql) => {
  const statement = parseStatement(sql, { dialect: 2 }) as SelectStatement;
  const made = await new World().merges.plan(planRequestOf(statement, environment), new Account());
  expect(made).toEqual(planSelect(statement, environment));
});

test('an error of planning on a merge thread reaches the caller', async () => {
  const request = planRequestOf(
    parseStatement('select b from st', { dialect: 2 }) as SelectStatement,
    environment,
  );
  await expect(new World().merges.plan(request, new Account())).rejects.toThrow(/column name/);
});

test('queued input is charged until it is read, and a refusal ends the input', async () => {
  const memory = new QueryMemory(250, new Account()).claim();
  const queue = new BatchQueue({ taken: () => undefined }, 1, memory);
  queue.push([100, 100, 100].map((bytes) => new Uint8Array(bytes)));
  const held: number[] = [];
  const read = async (): Promise<void> => {
    for await (const batch of queue) held.push(memory.bytes - batch.length);
  };
  await expect(read()).rejects.toMatchObject({ code: ErrorCode.QRY_NOT_ENOUGH_BUFFER });
  expect([...held, memory.bytes]).toEqual([100, 0, 0]);
});

test.each([3, 1])(
  'three jobs of one user start no more than the %i threads allowed',
  async (threads) => {
    const { merges, ports } = new World();
    const pool = ResourcePool.of({ threads: threads * PAGE_BYTES });
    const request = planRequestOf(
      parseStatement('select a from st', { dialect: 2 }) as SelectStatement,
      environment,
    );
    await Promise.all([1, 2, 3].map(() => merges.plan(request, new Account(pool))));
    expect(ports.started).toBe(threads);
  },
);

test('a merge that waits for memory gives up its fragments, and returns each row once', async () => {
  const world = new World();
  const pool = ResourcePool.of({ buffers: 32 << 20 });
  const other = new Account(pool);
  other.claim().set(24 << 20);
  const cancelled: number[] = [];
  const cancel = ({ vgId }: { vgId: number }): void => void cancelled.push(vgId);
  const host = { ...world.host(20), cancel, account: new Account(pool) };
  let rows = 0;
  const merging = (async () => {
    for await (const batch of runMerge(plan, host, world.merges)) rows += batch.rows;
  })();
  await until(() => expect(cancelled).toEqual([2, 3]));
  expect([world.ports.started, pool.takenBytes('buffers')]).toEqual([0, 24 << 20]);
  other.close();
  await merging;
  expect(rows).toBe(30 * BATCH_ROWS);
});

test('when one input of a join fails, the other closes its spill file', async () => {
  const sql =
    'select x.ts from st x join (select ts from (select ts from st limit 1000000) u) y on x.ts = y.ts';
  const small = { ...environment, vgroups: () => [2], memoryBudgetBytes: 1 << 20 };
  const fs = new MemoryFileSystem();
  fs.makeFolder('/spill');
  const disk = new ScratchDisk({ fs, folder: '/spill', minimum: { bytes: 0 } });
  const closes = [];
  const opened = [];
  const service = new MergeService({
    post: ({ kind, target }) => kind === 'open' && opened.push(target),
    newFile(account) {
      const file = disk.newFile(account);
      closes.push(vi.spyOn(file, 'close'));
      return file;
    },
  });
  const { owner } = new Account();
  service.receive({
    kind: 'run',
    plan: planSelect(parseStatement(sql, { dialect: 2 }), small),
    owner,
  });
  await until(() => expect(opened).toEqual([0, 1]));
  const batch = { rows: BATCH_ROWS, columns: [f64Vector(new Float64Array(BATCH_ROWS))] };
  while (closes.length === 0) {
    service.receive({ kind: 'input', target: 1, batches: [encodeBatch(batch)], isLast: false });
    // The sort then waits for more input.
    for (let i = 0; i < 100; i++) await nextIteration();
  }
  const failure = failureOf(new TaosError(ErrorCode.VND_IS_DROPPING));
  service.receive({ kind: 'input', target: 0, batches: [], isLast: true, failure });
  await until(() => expect(closes[0]).toHaveBeenCalled());
});

test('a fill that is cancelled without a thread sends no further batch', async () => {
  const sql = 'select count(*) from st where ts >= 0 and ts < 1000000 interval(10a) fill(null_f)';
  const stop = new StopController();
  const answers = [];
  const service = new MergeService({
    signal: stop,
    post(message) {
      if (message.kind === 'open') {
        const end = { kind: 'input', target: message.target, batches: [], isLast: true };
        queueMicrotask(() => service.receive(end));
      }
      if (message.kind !== 'answer') return;
      answers.push(message);
      stop.abort(new TaosError(ErrorCode.TSC_QUERY_CANCELLED));
      service.receive({ kind: 'credit', count: Infinity });
    },
  });
  service.receive({
    kind: 'run',
    plan: planSelect(parseStatement(sql, { dialect: 3 }), environment),
    owner: new Account().owner,
  });
  await until(() => expect(answers.at(-1)?.isLast).toBe(true));
  expect(answers.map(({ batches }) => batches.length)).toEqual([1, 0]);
  expect(answers[1].failure).toMatchObject({ code: ErrorCode.TSC_QUERY_CANCELLED });
});
