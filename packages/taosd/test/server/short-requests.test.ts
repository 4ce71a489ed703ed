/** Counts what a prepared statement costs the main thread of a server, so that layers cannot creep in. */
import { afterAll, beforeAll, expect, test } from 'vitest';
import { newTaosd } from '../harness.ts';

let taosd;

beforeAll(async () => {
  taosd = await newTaosd({ httpWorkers: 1 });
  await taosd.start([
    'env',
    `NODE_OPTIONS=--import=${new URL('count-request-work.mjs', import.meta.url).href}`,
  ]);
  for (const [db, wal] of Object.entries({ d: 2, unsynced: 1 })) {
    await taosd.sql(`create database ${db} wal ${wal}`);
    await taosd.sql(`create table ${db}.m (ts timestamp, v int) tags (site int)`);
    for (const n of [0, 1])
      await taosd.sql(`insert into ${db}.t${n} using ${db}.m tags (${n}) values (now, 1)`);
  }
});
afterAll(() => taosd.dispose());

// While promises are observed, each `await` makes one too.
test.each([
  ['insert into unsynced.t# values (now, #)', 1, 12],
  // The engine first says that it can take the next batch, and then that the row is synced.
  ['insert into d.t# values (now, #)', 2, 12],
  ['select last_row(*) from d.t#', 1, 17],
  ['select * from d.t# where v >= # limit 3', 1, 17],
  ['select avg(v) from d.m where site = # and ts > now - 1h interval(1m)', 1, 17],
])(
  '%s sends one message, gets %i, and makes at most %i promises',
  async (sql, received, maxPromises) => {
    // Background work can only add to the counts.
    const least = { promises: Infinity, sent: Infinity, received: Infinity };
    for (let i = 0; i < 50; i++) {
      const response = await fetch(`${taosd.rest}/rest/sql`, {
        method: 'POST',
        body: sql.replaceAll('#', i % 2),
        headers: { authorization: `Basic ${btoa('root:taosdata')}` },
      });
      expect((await response.json()).rows).toBeGreaterThan(0);
      for (const [name, count] of Object.entries(JSON.parse(response.headers.get('x-counts'))))
        least[name] = Math.min(least[name], count);
    }
    expect(least).toMatchObject({ sent: 1, received });
    expect(least.promises).toBeLessThanOrEqual(maxPromises);
  },
);
