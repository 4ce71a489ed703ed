import { expect, test } from 'vitest';
import { SessionTable, type SessionThread } from './session-table.ts';

/** A table with two threads, which record what they are asked. */
function tableOf(max: number) {
  const table = new SessionTable({ max, onFull: () => {} });
  const busy = new Set<number>();
  const asked: string[] = [];
  const threads = ['a', 'b'].map((name): SessionThread => ({
    cancel: async (pid) => void asked.push(`${name} cancels ${pid}`),
    evictIfIdle: async (pid) => !busy.has(pid) && asked.push(`${name} evicts ${pid}`) > 0,
  }));
  const [a, b] = [table.directoryOf(threads[0]!), table.directoryOf(threads[1]!)];
  return { table, threads, a, b, busy, asked };
}

test('the limit covers all threads, and a place is free after its session or thread has ended', async () => {
  const { table, threads, a, b } = tableOf(2);
  const first = await a.enter('h1');
  await b.enter('h1');
  expect(await b.enter('h1')).toBeUndefined();
  await a.leave(first!.pid);
  expect(await b.enter('h1')).toBeDefined();
  table.forget(threads[0]!);
  expect(await a.enter('h1')).toBeUndefined();
  table.forget(threads[1]!);
  expect(await a.enter('h1')).toBeDefined();
});

test("a cancel request reaches the session's thread from any other, with its secret only", async () => {
  const { a, b, asked } = tableOf(2);
  const key = (await a.enter('h1'))!;
  await b.cancel({ ...key, secret: key.secret ^ 1 });
  await b.cancel(key);
  expect(asked).toEqual([`a cancels ${key.pid}`]);
});

test('a host with fewer sessions replaces the oldest idle one of the host with the most', async () => {
  const { a, b, busy, asked } = tableOf(3);
  const pids: number[] = [];
  for (const thread of [a, b, a]) pids.push((await thread.enter('h1'))!.pid);
  for (const pid of pids) busy.add(pid);
  expect(await a.enter('h2')).toBeUndefined();
  busy.delete(pids[1]!);
  busy.delete(pids[2]!);
  expect(await a.enter('h2')).toBeDefined();
  expect(await a.enter('h2')).toBeUndefined();
  expect(asked).toEqual([`b evicts ${pids[1]}`]);
});

test('concurrent logins never exceed the limit', async () => {
  const { a, b, busy } = tableOf(3);
  for (let i = 0; i < 2; i++) busy.add((await a.enter('h1'))!.pid);
  await a.enter('h1');
  const keys = await Promise.all([a.enter('h2'), b.enter('h3')]);
  expect(keys.filter(Boolean)).toHaveLength(1);
});
