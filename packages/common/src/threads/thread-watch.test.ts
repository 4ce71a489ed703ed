/**
 * Tests the attribution of stalls. Idle time and waiting for a CPU are not attributed to any work.
 */
import { expect, test } from 'vitest';
import { ThreadWatch, type ThreadStall } from './thread-watch.ts';

test('only long work is reported, with its name and without off-CPU time', () => {
  const stalls: ThreadStall[] = [];
  let offCpuMs = 0;
  const watch = new ThreadWatch('main');
  watch.listen(
    (stall) => stalls.push(stall),
    () => offCpuMs,
  );
  watch.begin('select 1', 1000);
  watch.begin('select 2', 1010);
  watch.idle(1110);
  offCpuMs += 500;
  watch.begin('select 3', 1620); // it was idle for 500 of these 510 ms
  offCpuMs += 30;
  watch.idle(1700);
  expect(stalls).toEqual([
    { thread: 'main', ms: 100, by: 'select 2' },
    { thread: 'main', ms: 50, by: 'select 3' },
  ]);
});

test.each([
  ['freed', (sql) => structuredClone(sql.buffer, { transfer: [sql.buffer] })],
  ['reused', (sql) => sql.fill(0)],
])('a statement is still named after its buffer was %s', (_, release) => {
  const stalls = [];
  const watch = new ThreadWatch('main');
  watch.listen(
    ({ by }) => stalls.push(by),
    () => 0,
  );
  const long = 'insert into t values (1, 2)'.padEnd(5000);
  const sql = new TextEncoder().encode(long);
  watch.begin(sql, 1000);
  release(sql);
  watch.begin(Buffer.from('insert into u'), 1100);
  watch.idle(1200);
  expect(stalls.map((by) => Buffer.from(by).toString())).toEqual([
    long.slice(0, 1024),
    'insert into u',
  ]);
});
