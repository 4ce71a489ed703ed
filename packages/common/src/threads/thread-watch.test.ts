/**
 * Tests the attribution of stalls. Idle time and waiting for a CPU are not attributed to any work.
 */
import { expect, test } from 'vitest';
import { ThreadWatch, type HeldThread } from './thread-watch.ts';

test('only long work is reported, with its name and without off-CPU time', () => {
  const told: HeldThread[] = [];
  let outside = 0;
  const watch = new ThreadWatch('main');
  watch.listen(
    (held) => told.push(held),
    () => outside,
  );
  watch.at('select 1', 1000);
  watch.at('select 2', 1010);
  watch.idle(1110);
  outside += 500;
  watch.at('select 3', 1620); // it was idle for 500 of these 510 ms
  outside += 30;
  watch.idle(1700);
  expect(told).toEqual([
    { thread: 'main', ms: 100, by: 'select 2' },
    { thread: 'main', ms: 50, by: 'select 3' },
  ]);
});

test.each([
  ['freed', (sql) => structuredClone(sql.buffer, { transfer: [sql.buffer] })],
  ['reused', (sql) => sql.fill(0)],
])('a statement is still named after its buffer was %s', (_, release) => {
  const told = [];
  const watch = new ThreadWatch('main');
  watch.listen(
    ({ by }) => told.push(by),
    () => 0,
  );
  const long = 'insert into t values (1, 2)'.padEnd(5000);
  const sql = new TextEncoder().encode(long);
  watch.at(sql, 1000);
  release(sql);
  watch.at(Buffer.from('insert into u'), 1100);
  watch.idle(1200);
  expect(told.map((by) => Buffer.from(by).toString())).toEqual([
    long.slice(0, 1024),
    'insert into u',
  ]);
});
