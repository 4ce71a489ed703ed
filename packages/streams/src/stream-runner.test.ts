/**
 * Retries and timeouts of continuous queries. Their results are tested with a whole server, in
 * package taosd.
 */
import { ErrorCode, TaosError, silentLogger } from '@tdnode/common';
import type { SelectEnvironment } from '@tdnode/coordinator';
import { ManualClock } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { StreamRunner } from './stream-runner.ts';

/**
 * A runner with `count` queries, each in its own database. `tables` is the first call that they
 * make.
 */
function runnerOf(
  clock: ManualClock,
  tables: (db: string) => Promise<never>,
  count = 1,
): StreamRunner {
  const user = async (): Promise<unknown> => ({ name: 'root', privilege: 'super' });
  return new StreamRunner({
    environment: {
      mnode: { tables, user },
    } as unknown as SelectEnvironment,
    writer: { writeRows: () => Promise.reject(new Error('nothing is computed')) },
    clock,
    logger: silentLogger,
    definitions: () =>
      Array.from({ length: count }, (_, uid) => ({
        uid,
        id: `2:${uid}`,
        user: 'root',
        db: 'd',
        table: 't',
        sql: 'select count(*) from m interval(1s)',
        sessionDb: `d${uid}`,
        timezone: 'UTC',
        dialect: 2,
        created: 0,
      })),
    isOn: () => true,
    finish: async () => {},
    delays: { ratio: 0.1, maxMs: 20_000, firstMs: 0, retryMs: 10_000 },
    progress: new Map(),
  });
}

/** How often a query that always fails after 2 s is run within five minutes. */
async function runsOf(code: number): Promise<number> {
  const clock = new ManualClock();
  let runs = 0;
  const runner = runnerOf(clock, async () => {
    runs++;
    clock.advance(2000);
    throw new TaosError(code);
  });
  while (clock.monotonic() < 300_000) {
    runner.tick();
    await runner.idle();
    clock.advance(1000);
  }
  await runner.close();
  return runs;
}

test('a failed query is retried soon, unless an engine died while running it', async () => {
  expect(await runsOf(ErrorCode.MND_INVALID_TABLE_NAME)).toBeGreaterThan(10);
  expect(await runsOf(ErrorCode.VND_MSG_NOT_PROCESSED)).toBe(1);
});

test('a run without progress is cancelled, and reported as hung if it does not end', async () => {
  const clock = new ManualClock();
  let fail: ((error: Error) => void) | undefined;
  const runner = runnerOf(clock, () => new Promise<never>((_resolve, reject) => (fail = reject)));
  const tickAfter = (ms: number): void => {
    clock.advance(ms);
    runner.tick();
  };
  tickAfter(0);
  while (fail === undefined) await Promise.resolve();
  tickAfter(599_000);
  tickAfter(500);
  runner.checkForHungRuns();
  tickAfter(500);
  runner.checkForHungRuns();
  clock.advance(120_000);
  expect(() => runner.checkForHungRuns()).toThrow('is still running 120 s after');
  fail(new Error('the connection broke'));
  await runner.idle();
  runner.checkForHungRuns();
  await runner.close();
});

test('queries that hang do not keep the others from running', async () => {
  const clock = new ManualClock();
  const asked: string[] = [];
  const { promise, reject } = withRejection();
  const runner = runnerOf(
    clock,
    (db) => {
      asked.push(db);
      return db === 'd8' ? Promise.reject(new Error('at once')) : promise;
    },
    9,
  );
  for (let second = 0; second < 30; second++) {
    runner.tick();
    await new Promise((resolve) => setImmediate(resolve));
    if (second === 0) expect(asked).toEqual(['d0', 'd1', 'd2', 'd3']);
    clock.advance(1000);
  }
  expect(asked.filter((db) => db === 'd8')).toHaveLength(3);
  reject(new Error('the connection broke'));
  await runner.close();
});

function withRejection(): { promise: Promise<never>; reject: (error: Error) => void } {
  let reject!: (error: Error) => void;
  const promise = new Promise<never>((_resolve, rejectIt) => (reject = rejectIt));
  return { promise, reject };
}
