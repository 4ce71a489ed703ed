/**
 * Clocks that are wrong for some seconds: ahead or behind, at a start or while taosd runs, on a host of its own or on one of three
 * replicas. Aim: no row goes, every replica answers the same, and rows of now are taken. Method: real processes whose `Date.now`
 * is off (wrong-clock.mjs); `keep` is short, so that retention would have work.
 */
import { rmSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { pause, until } from '@tdnode/testkit';
import { afterEach, expect, test } from 'vitest';
import { expectEqualReplicas } from './check-replicas.ts';
import { TestCluster, sql } from './cluster-harness.ts';
import { isAnswering, isFull, type Taosd } from './harness.ts';

const here = path.dirname(fileURLToPath(import.meta.url));
const DAY_MS = 86_400_000;
const YEAR_MS = 365 * DAY_MS;
/** How long the clock is wrong after the start: retention looks at once, and after a jump within a second. */
const WRONG_MS = 2000;
const AGES_DAYS = [25, 15, 5, 0];

let cluster = new TestCluster();
afterEach(async () => {
  await cluster.dispose();
  cluster = new TestCluster();
});

/** Starts a dnode whose clock is wrong; the returned function sets it right, or wrong again. */
function startWrong(dnode: Taosd, offMs: number): (isWrong: boolean) => void {
  const file = path.join(dnode.dir, 'clock-is-off');
  const set = (isWrong: boolean): void =>
    isWrong ? writeFileSync(file, '') : rmSync(file, { force: true });
  set(true);
  const preload = pathToFileURL(path.join(here, 'wrong-clock.mjs')).href;
  const words = [`NODE_OPTIONS=--import=${preload}`, `CLOCK_OFF_MS=${offMs}`];
  dnode.launch(['env', ...words, `CLOCK_OFF_WHILE=${file}`]);
  return set;
}

/** Rows in several partitions, all younger than `keep`, in files after the next stop. */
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
])('one server, $name, at the start and while it runs', async ({ offMs }) => {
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

test('one of three replicas is ahead by 40 days: all go on answering the same', async () => {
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
  await until(() => isAnswering(`${third.rest}/-/healthy`));
  await pause(WRONG_MS);
  set(false);
  await allInSync();
  for (let i = 0; i < 12; i++) expect(await count(cluster.dnodes[i % 3]!)).toBe(AGES_DAYS.length);
  await expectEqualReplicas(first, 'k');
});
