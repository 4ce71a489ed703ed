import { expect, test } from 'vitest';
import { CurrentDatabases, type Chooser } from './current-databases.ts';

const ROOT: Chooser = { user: 'root', password: 'taosdata', clientAddress: '10.0.0.1' };

function clockAt(time: { ms: number }): { now(): number; monotonic(): number } {
  return { now: () => time.ms, monotonic: () => time.ms };
}

test('the selected database is kept per user, password and address', () => {
  const memory = new CurrentDatabases(clockAt({ ms: 0 }));
  void memory.set({ ...ROOT, db: 'power' });
  expect(memory.get(ROOT)).toEqual(['power']);
  expect(memory.get({ ...ROOT, password: 'other' })).toEqual([]);
  expect(memory.get({ ...ROOT, user: 'ro', password: 'ottaosdata' })).toEqual([]);
  expect(memory.get({ ...ROOT, clientAddress: '10.0.0.2' })).toEqual([]);
});

test('a connection keeps its own choice, and a new one has all of its address', () => {
  const memory = new CurrentDatabases(clockAt({ ms: 0 }));
  const [one, two, later] = [{}, {}, {}];
  void memory.set({ ...ROOT, db: 'line2' });
  void memory.set({ ...ROOT, db: 'line1' }, one);
  void memory.set({ ...ROOT, db: 'line2' }, two);
  const chosen = [one, two, later].map((socket) => memory.get(ROOT, socket));
  expect(chosen).toEqual([['line1'], ['line2'], ['line2', 'line1']]);
  expect(memory.get({ ...ROOT, user: 'other' }, one)).toEqual([]); // another user on the same connection
});

test('the choices of an address expire together, and any request of it delays that', () => {
  const time = { ms: 0 };
  const memory = new CurrentDatabases(clockAt(time), 100);
  const socket = {};
  void memory.set({ ...ROOT, db: 'a' }, socket);
  void memory.set({ ...ROOT, db: 'b' });
  time.ms = 90;
  expect(memory.get(ROOT, socket)).toEqual(['a']);
  time.ms = 180;
  expect(memory.get(ROOT)).toEqual(['b', 'a']);
  time.ms = 281;
  expect(memory.get(ROOT)).toEqual([]);
});

test('the least recently used entry is evicted', () => {
  const memory = new CurrentDatabases(clockAt({ ms: 0 }), 100, 2);
  void memory.set({ ...ROOT, user: 'a', db: 'd' });
  void memory.set({ ...ROOT, user: 'b', db: 'd' });
  memory.get({ ...ROOT, user: 'a' });
  void memory.set({ ...ROOT, user: 'c', db: 'd' });
  expect(['a', 'b', 'c'].map((user) => memory.get({ ...ROOT, user }))).toEqual([['d'], [], ['d']]);
});

test('a selection completes only when all threads have it, and a new thread learns them all', async () => {
  const [here, there, added] = [0, 1, 2].map(() => new CurrentDatabases(clockAt({ ms: 0 })));
  here!.share(async (choice) => {
    await Promise.resolve();
    there!.learn(choice);
  });
  await here!.set({ ...ROOT, db: 'power' });
  await here!.set({ ...ROOT, db: 'water' });
  for (const choice of there!.choices()) added!.learn(choice);
  for (const memory of [here, there, added]) expect(memory!.get(ROOT)).toEqual(['water', 'power']);
});
