/** Pruning and restores rely on jobs of one database running one at a time. */
import { setImmediate } from 'node:timers/promises';
import { silentLogger } from '@tdnode/common';
import { ManualClock } from '@tdnode/testkit';
import { expect, test } from 'vitest';
import { Jobs, forEachLimited } from './jobs.ts';

function openQueue() {
  const jobs = new Jobs(new ManualClock(), silentLogger);
  const start = (databases: string[] | undefined) => {
    let finish!: (message: string) => void;
    const result = new Promise<string>((resolve) => (finish = resolve));
    const { id } = jobs.start({ statement: '', user: 'root', databases, run: () => result });
    return { id, finish: () => finish('') };
  };
  const states = async (): Promise<string[]> => {
    await setImmediate();
    return jobs.list().map(({ state }) => state);
  };
  return { jobs, start, states };
}

test.each([
  [['a'], ['a'], 'waiting'],
  [['a', 'b'], ['c', 'b'], 'waiting'],
  [undefined, ['a'], 'waiting'],
  [['a'], undefined, 'waiting'],
  [undefined, undefined, 'waiting'],
  [['a'], ['b'], 'running'],
])('beside a job on %j, one on %j is %s', async (first, second, state) => {
  const { start, states } = openQueue();
  const { finish } = start(first);
  start(second);
  expect(await states()).toEqual(['running', state]);
  finish();
  expect(await states()).toEqual(['done', 'running']);
});

test('a job waits for all earlier ones, also for one that is killed but still runs', async () => {
  const { jobs, start, states } = openQueue();
  const [running, waiting] = [start(['a']), start(['a']), start(['a'])];
  await states();
  jobs.kill(waiting.id);
  jobs.kill(running.id);
  expect(await states()).toEqual(['running', 'failed', 'waiting']);
});

test('a job on all databases counts as working on each', () => {
  const { jobs, start } = openQueue();
  const [one, all] = [start(['a']), start(undefined)];
  expect([jobs.firstOn('a')?.id, jobs.firstOn('b')?.id]).toEqual([one.id, all.id]);
});

test('a leader that steps down aborts its jobs, and starts none that wait', async () => {
  const { jobs, start, states } = openQueue();
  start(['a']);
  start(['a']);
  await states();
  jobs.abandon();
  expect(await states()).toEqual(['running', 'failed']);
  expect(jobs.list().map(({ signal }) => signal.aborted)).toEqual([true, true]);
});

test('a failed item fails the whole, once those under way have ended', async () => {
  const ended: number[] = [];
  const work = async (item: number): Promise<void> => {
    if (item === 1) throw new Error('lost');
    await setImmediate();
    ended.push(item);
  };
  await expect(forEachLimited([1, 2, 3, 4], 2, work)).rejects.toThrow('lost');
  expect(ended).toEqual([2]);
});
