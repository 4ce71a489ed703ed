/** Kills an upgraded dnode while it writes its first checkpoints with files of pages. */
import { readdirSync, watch } from 'node:fs';
import path from 'node:path';
import { sql } from '@tdnode/testkit';
import { expect, onTestFinished } from 'vitest';
import { TestCluster } from '../cluster-harness.ts';
import type { Taosd } from '../harness.ts';
import { CHECKOUT } from './build-release.ts';

const PROGRAM = 'packages/taosd/bin/taosd';
/** With these long names, about five statements fill the WAL that makes a checkpoint due. */
const TABLES_PER_STATEMENT = 4000;
const PREFIX = 'n'.repeat(180);
/** The files that a checkpoint writes, in their order. */
const KILLED_AT = ['pages-new', 'checkpoint.new'];

function createTables(dnode: Taosd, supertable: string, from: number): Promise<unknown> {
  const [db, name] = supertable.split('.');
  const entries = Array.from(
    { length: TABLES_PER_STATEMENT },
    (_, i) => `${db}.${PREFIX}${name}${from + i} using ${supertable} tags (${i})`,
  );
  return sql(dnode, `create table ${entries.map((one) => `if not exists ${one}`).join(' ')}`);
}

async function countOf(dnode: Taosd, supertable: string): Promise<number> {
  const [db, name] = supertable.split('.');
  const [[listed]] = await sql(
    dnode,
    `select count(*) from information_schema.ins_tables where db_name = '${db}' and stable_name = '${name}'`,
  );
  expect(await sql(dnode, `select count(tbname) from ${supertable}`)).toEqual([[listed]]);
  return Number(listed);
}

/** Creates tables from the number `from` on, until a kill at `file`. Returns the number that were acknowledged. */
async function createUntilKilled(dnode: Taosd, file: string, from: number): Promise<number> {
  let killing: Promise<unknown> | undefined;
  const watcher = watch(path.join(dnode.dataDir, 'mnode'), (_, name) => {
    if (name === file) killing ??= dnode.stop('SIGKILL');
  });
  let next = from;
  try {
    for (; ; next += TABLES_PER_STATEMENT) await createTables(dnode, 'd.live', next);
  } catch (error) {
    if (killing === undefined) throw error;
  } finally {
    watcher.close();
  }
  await killing;
  return next;
}

/** `old` is the folder of a built release. */
export async function upgradeWithKills(old: string): Promise<void> {
  const cluster = new TestCluster({}, path.join(old, PROGRAM));
  onTestFinished(() => cluster.dispose());
  const dnode = await cluster.join();
  for (const db of ['d', 'gone']) await sql(dnode, `create database ${db}`);
  for (const supertable of ['d.live', 'd.dropped', 'gone.s']) {
    await sql(dnode, `create stable ${supertable} (ts timestamp, v int) tags (g int)`);
    await createTables(dnode, supertable, 0);
  }
  await sql(dnode, `drop table d.${PREFIX}dropped7`);
  await sql(dnode, 'drop stable d.dropped');
  await sql(dnode, 'drop database gone');
  await dnode.stop();

  dnode.program = path.join(CHECKOUT, PROGRAM);
  await dnode.start();
  let count = TABLES_PER_STATEMENT;
  for (const file of KILLED_AT) {
    count = await createUntilKilled(dnode, file, count);
    await dnode.start();
    // The statement that got no answer is repeated.
    await createTables(dnode, 'd.live', count);
    count += TABLES_PER_STATEMENT;
    expect(await countOf(dnode, 'd.live')).toBe(count);
  }
  await dnode.stop();
  expect(readdirSync(path.join(dnode.dataDir, 'mnode')).join()).toMatch(/pages-\d/u);

  await dnode.start();
  await sql(dnode, 'undrop database gone');
  await sql(dnode, 'undrop stable d.dropped');
  await sql(dnode, `undrop table d.${PREFIX}dropped7`);
  for (const supertable of ['d.dropped', 'gone.s'])
    expect(await countOf(dnode, supertable)).toBe(TABLES_PER_STATEMENT);
  expect(await countOf(dnode, 'd.live')).toBe(count);
}
