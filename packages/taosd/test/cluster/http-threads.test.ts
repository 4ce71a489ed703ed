/** Renames and cluster settings reach the caches of every HTTP thread of another dnode. */
import { sql } from '@tdnode/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { TestCluster } from '../cluster-harness.ts';
import type { Taosd } from '../harness.ts';

/** So many concurrent requests open enough connections to reach every HTTP thread. */
const CONNECTIONS = 8;

const cluster = new TestCluster({ numOfMnodes: 1, httpWorkers: 2 });
let first: Taosd;
let second: Taosd;
let lastTime = Date.now() - 60_000;

beforeAll(async () => {
  first = await cluster.join();
  second = await cluster.join({ timezone: 'UTC-8', statusInterval: 10 });
  for (const db of ['d', 'e']) {
    await sql(first, `create database ${db}`);
    for (const table of ['a', 'b', 'c'])
      await sql(first, `create table ${db}.${table} (ts timestamp, v int)`);
  }
});
afterAll(() => cluster.dispose());

function onEveryThread(dnode: Taosd, text: () => string): Promise<unknown[]> {
  return Promise.all(Array.from({ length: CONNECTIONS }, () => sql(dnode, text())));
}

test.each([
  { kind: 'table', prefix: 'd.', names: ['a', 'b'], tables: ['d.a', 'd.b'] },
  { kind: 'database', prefix: '', names: ['d', 'e'], tables: ['d.c', 'e.c'] },
])('every thread writes to the $kind that has the name now', async (scene) => {
  const {
    kind,
    prefix,
    names: [a, b],
    tables,
  } = scene;
  for (let round = 0; round < 4; round++) {
    for (const dnode of [second, first])
      await onEveryThread(dnode, () => `insert into ${tables[0]} values (${++lastTime}, ${round})`);
    for (const [from, to] of [
      [a, 'spare'],
      [b, a],
      ['spare', b],
    ])
      await sql(first, `alter ${kind} ${prefix}${from} rename to ${to}`);
  }
  const values = tables.map((table) => sql(second, `select distinct v from ${table} order by v`));
  expect((await Promise.all(values)).map((rows) => rows.flat())).toEqual([
    [0, 2],
    [1, 3],
  ]);
});

test("every thread uses the cluster's time zone, which a statement changes", async () => {
  const noon = '2024-06-01 12:00:00.000';
  const expectNoonAt = async (utcHour: number): Promise<void> => {
    await sql(first, `insert into e.a values (${Date.UTC(2024, 5, 1, utcHour)}, ${utcHour})`);
    for (const rows of await onEveryThread(second, () => `select * from e.a where ts = '${noon}'`))
      expect(rows).toEqual([[noon, utcHour]]);
  };
  await expectNoonAt(12);
  await sql(second, 'alter cluster timezone Europe/Berlin');
  await expectNoonAt(10);
});

test("every thread follows the cluster's defaults for clients", async () => {
  const expectRows = async (text: string, count: number): Promise<void> => {
    for (const rows of await onEveryThread(second, () => text)) expect(rows).toHaveLength(count);
  };
  await expectRows('select count(*) from e.a where v < 0', 0);
  await sql(first, 'alter cluster sqlDialect 3');
  await sql(first, 'alter cluster restfulRowLimit 1');
  await expectRows('select count(*) from e.a where v < 0', 1);
  await expectRows('select v from e.a limit 2', 1);
  await sql(first, 'alter cluster reset restfulRowLimit');
  await expectRows('select v from e.a limit 2', 2);
});
