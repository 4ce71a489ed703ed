/**
 * Wall clocks that are ahead or behind for a few seconds, at startup or at runtime, on a single
 * dnode or on one of three replicas. No row may be lost, all replicas must agree, and current rows
 * must be accepted. The processes run with a shifted `Date.now` (wrong-clock.mjs) and a short
 * `keep`, so that retention could remove rows.
 */
import { rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { pause, until, sql, isFull, expectEqualReplicas, isResponding } from '@tdnode/testkit';
import { afterEach, expect, test } from 'vitest';
import { TestCluster } from '../cluster-harness.ts';
import { type Taosd } from '../harness.ts';

const here = path.dirname(fileURLToPath(import.meta.url));
const DAY_MS = 86_400_000;
const YEAR_MS = 365 * DAY_MS;
/** How long the clock is wrong. Retention runs at startup, and within a second of a clock jump. */
const WRONG_MS = 2000;
const AGES_DAYS = [25, 15, 5, 0];

let cluster = new TestCluster();
afterEach(async () => {
  await cluster.dispose();
  cluster = new TestCluster();
});

/** Starts a dnode whose clock is wrong. The returned function switches the offset off or on. */
function startWrong(dnode: Taosd, offMs: number): (isWrong: boolean) => void {
  const file = path.join(dnode.dir, 'clock-is-off');
  const set = (isWrong: boolean): void =>
    isWrong ? writeFileSync(file, '') : rmSync(file, { force: true });
  set(true);
  const preload = pathToFileURL(path.join(here, '../wrong-clock.mjs')).href;
  const words = [`NODE_OPTIONS=--import=${preload}`, `CLOCK_OFF_MS=${offMs}`];
  dnode.launch(['env', ...words, `CLOCK_OFF_WHILE=${file}`]);
  return set;
}

/** Writes rows into several partitions, all within `keep`. The next stop flushes them. */
async function fill(dnode: Taosd, replica: number): Promise<void> {
  await sql(dnode, `create database k replica ${replica} keep 30 days 10`);
  await sql(dnode, 'create table k.t (ts timestamp, v int)');
  const rows = AGES_DAYS.map((days) => `(${Date.now() - days * DAY_MS}, ${days})`);
  await sql(dnode, `insert into k.t values ${rows.join(' ')}`);
}

const count = async (dnode: Taosd): Promise<unknown> =>
  (await sql(dnode, 'select count(*) from k.t'))[0]?.[0];

test.each([
  { name: 'ahead by 40 days', offMs: 40 * DAY_MS },
  ...(isFull ? [{ name: 'ahead by a year', offMs: YEAR_MS }] : []),
  { name: 'behind by a year', offMs: -YEAR_MS },
])('one server, $name, at startup and at runtime', async ({ offMs }) => {
  const dnode = await cluster.join();
  await fill(dnode, 1);
  await dnode.stop();
  const set = startWrong(dnode, offMs);
  await dnode.untilServing();
  await sql(dnode, `insert into k.t values (${Date.now()}, 1)`);
  await pause(WRONG_MS);
  set(false);
  expect(await count(dnode)).toBe(AGES_DAYS.length + 1);
  set(true);
  await pause(WRONG_MS);
  set(false);
  await dnode.stop();
  await dnode.start();
  expect(await count(dnode)).toBe(AGES_DAYS.length + 1);
});

test('one of three replicas is 40 days ahead, and all return the same results', async () => {
  for (let i = 0; i < 3; i++) await cluster.join();
  const [first, , third] = cluster.dnodes as [Taosd, Taosd, Taosd];
  await fill(first, 3);
  const allInSync = (): Promise<void> =>
    until(async () => (await sql(first, 'show k.vgroups'))[0]?.[3] === 3);
  await allInSync();
  for (const dnode of cluster.dnodes) {
    await dnode.stop();
    await dnode.start();
    await allInSync();
  }
  await third.stop();
  const set = startWrong(third, 40 * DAY_MS);
  await until(() => isResponding(`${third.rest}/-/healthy`));
  await pause(WRONG_MS);
  set(false);
  await allInSync();
  for (let i = 0; i < 12; i++) expect(await count(cluster.dnodes[i % 3]!)).toBe(AGES_DAYS.length);
  await expectEqualReplicas(first, 'k');
});
