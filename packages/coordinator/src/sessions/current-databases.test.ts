import { expect, test } from 'vitest';
import { CurrentDatabases } from './current-databases.ts';

function clockAt(time: { ms: number }): { now(): number; monotonic(): number } {
  return { now: () => time.ms, monotonic: () => time.ms };
}

test('the selected database is kept per user and password', () => {
  const memory = new CurrentDatabases(clockAt({ ms: 0 }));
  void memory.set({ user: 'root', password: 'taosdata', db: 'power' });
  expect(memory.get('root', 'taosdata')).toBe('power');
  expect(memory.get('root', 'other')).toBeUndefined();
  expect(memory.get('ro', 'ottaosdata')).toBeUndefined();
});

test('a connection keeps its own choice, whatever others with the same user choose', () => {
  const memory = new CurrentDatabases(clockAt({ ms: 0 }));
  const [one, two, later] = [{}, {}, {}];
  void memory.set({ user: 'root', password: 'taosdata', db: 'line1' }, one);
  void memory.set({ user: 'root', password: 'taosdata', db: 'line2' }, two);
  const db = (socket: object): unknown => memory.get('root', 'taosdata', socket);
  expect([one, two, later].map(db)).toEqual(['line1', 'line2', 'line2']);
  expect(memory.get('other', 'taosdata', one)).toBeUndefined(); // another user on the same connection
});

test('an entry expires after its idle time, which each use resets', () => {
  const time = { ms: 0 };
  const memory = new CurrentDatabases(clockAt(time), 100);
  void memory.set({ user: 'u', password: 'p', db: 'd' });
  time.ms = 90;
  expect(memory.get('u', 'p')).toBe('d');
  time.ms = 180;
  expect(memory.get('u', 'p')).toBe('d');
  time.ms = 281;
  expect(memory.get('u', 'p')).toBeUndefined();
});

test('the least recently used entry is evicted', () => {
  const memory = new CurrentDatabases(clockAt({ ms: 0 }), 100, 2);
  void memory.set({ user: 'a', password: '', db: 'd' });
  void memory.set({ user: 'b', password: '', db: 'd' });
  memory.get('a', '');
  void memory.set({ user: 'c', password: '', db: 'd' });
  expect(['a', 'b', 'c'].map((user) => memory.get(user, ''))).toEqual(['d', undefined, 'd']);
});

test('a selection completes only when all threads have it', async () => {
  const [here, there] = [0, 1].map(() => new CurrentDatabases(clockAt({ ms: 0 })));
  here!.share(async (choice) => {
    await Promise.resolve();
    there!.learn(choice);
  });
  await here!.set({ user: 'root', password: 'taosdata', db: 'power' });
  expect([here, there].map((memory) => memory!.get('root', 'taosdata'))).toEqual([
    'power',
    'power',
  ]);
  expect(there!.choices()).toEqual([{ user: 'root', password: 'taosdata', db: 'power' }]);
});
