/** When continuous queries are tried again; what they compute is tested with a whole server, in package taosd. */
import { ErrorCode, TaosError, silentLogger } from '@tdnode/common';
import { ManualClock } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import type { SelectEnvironment } from '../select.ts';
import { StreamRunner } from './stream-runner.ts';

/** A runner of one query, for which `database` is the first thing that it asks. */
function runnerOf(clock: ManualClock, database: () => Promise<never>): StreamRunner {
  const user = async (): Promise<unknown> => ({ name: 'root', privilege: 'super' });
  return new StreamRunner({
    environment: {
      mnode: { database, user, onChange: () => () => {} },
    } as unknown as SelectEnvironment,
    clock,
    logger: silentLogger,
    definitions: () => [
      {
        uid: 1,
        id: '2:1',
        user: 'root',
        db: 'd',
        table: 't',
        sql: 'select count(*) from m interval(1s)',
        sessionDb: 'd',
        timezone: 'UTC',
        created: 0,
      },
    ],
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

test('a query that fails is tried again soon, but not one that an engine ended under', async () => {
  expect(await runsOf(ErrorCode.MND_INVALID_TABLE_NAME)).toBeGreaterThan(10);
  expect(await runsOf(ErrorCode.VND_MSG_NOT_PROCESSED)).toBe(1);
});

test('a run of which nothing comes is told to end; one that does not is known to hang', async () => {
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
  runner.demandEnds();
  tickAfter(500);
  runner.demandEnds();
  clock.advance(120_000);
  expect(() => runner.demandEnds()).toThrow('is still running 120 s after');
  fail(new Error('the connection broke'));
  await runner.idle();
  runner.demandEnds();
  await runner.close();
});
