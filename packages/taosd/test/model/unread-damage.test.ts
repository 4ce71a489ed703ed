/**
 * Operations that copy or give up replicas, while each replica has damage that nothing has read.
 * The scrub is off. A row that had a good copy before must be readable afterwards.
 * TDNODE_MODEL_SEED chooses the files and the bits.
 */
import { cpSync, existsSync, mkdtempSync, readFileSync, rmSync, truncateSync } from 'node:fs';
import { execFileSync } from 'node:child_process';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { MS_PER_DAY } from '@tdnode/common';
import { until, refusal, sql, Dice, objectsOf } from '@tdnode/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { TestCluster } from '../cluster-harness.ts';
import type { Taosd } from '../harness.ts';
import { waitForLog } from '../logs.ts';
import { runTool } from '../run-tool.ts';
import { flipBit, repairableFiles } from './damage.ts';

const PARTITIONS = 6;
const TABLES = 2;
const ROWS = 3600;
const START = 1_700_000_000_000;
const VALUES = Array.from({ length: ROWS }, (_, i) => i * i);

const dice = new Dice(Number(process.env['TDNODE_MODEL_SEED'] ?? 1));
const scratch = mkdtempSync(path.join(tmpdir(), 'tdnode-damage-'));
const cluster = new TestCluster({
  scrubRate: 0,
  balance: 0,
  numOfMnodes: 1,
  splitGrace: 0,
  backupTarget: `file://${scratch}`,
  backupWal: 1,
  backupWalInterval: 1,
});
const run = (text: string): ReturnType<typeof sql> => sql(cluster.first, text);
const dnodeOf = (id: number): Taosd => cluster.dnodes[id - 1]!;

beforeAll(async () => {
  for (let i = 0; i < 4; i++) await cluster.join();
});
afterAll(async () => {
  await cluster.dispose();
  rmSync(scratch, { recursive: true });
});

/** The only vgroup of a database. */
interface Vgroup {
  readonly db: string;
  readonly vgId: number;
  /** Its dnodes, in descending order, so that the one with the mnode is last. */
  readonly holders: readonly number[];
}

/** Waits until a database has `count` replicas in sync, none of them moving or on the dnode `left`. */
async function settled(db: string, count: number, left = 0): Promise<Vgroup> {
  let replicas: Record<string, unknown>[] = [];
  await until(async () => {
    replicas = (await objectsOf(cluster.first, 'show cluster vnodes')).filter(
      (row) => row['db'] === db,
    );
    const resting = { move: '', status: expect.stringMatching(/^(?:master|slave)$/u) };
    expect(replicas, JSON.stringify(replicas)).toMatchObject(
      Array.from({ length: count }, () => resting),
    );
    expect(replicas.map(({ dnode }) => dnode)).not.toContain(left);
  });
  const holders = replicas.map(({ dnode }) => Number(dnode)).sort((a, b) => b - a);
  return { db, vgId: Number(replicas[0]!['vnode']), holders };
}

/** Creates a database whose replicas have one segment in each partition. */
async function create(db: string, replica: number): Promise<Vgroup> {
  await run(`create database ${db} replica ${replica} days 1 keep 36500 vgroups 1`);
  await run(`create table ${db}.s (ts timestamp, v int) tags (g int)`);
  for (let table = 0; table < TABLES; table++) {
    const rows = VALUES.map((v, i) => `(${START + (i % PARTITIONS) * MS_PER_DAY + i}, ${v})`);
    await run(`insert into ${db}.t${table} using ${db}.s tags (${table}) values ${rows.join('')}`);
  }
  const vgroup = await settled(db, replica);
  await run(`flush database ${db}`);
  return vgroup;
}

function segmentsOf(db: string, dnodeId: number): string[] {
  return repairableFiles(dnodeOf(dnodeId), db)
    .filter((file) => file.endsWith('.seg'))
    .sort();
}

/** Damages each partition on one replica, and the replicas in turn. */
function damageEach({ db, holders }: Vgroup): void {
  const partitions = dice.shuffled(Array.from({ length: PARTITIONS }, (_, i) => i));
  for (const [i, partition] of partitions.entries())
    flipBit(segmentsOf(db, holders[i % holders.length]!)[partition]!, dice);
}

/** Reads raw rows, because an aggregate may not need the damaged block. */
async function expectAllRows(db: string): Promise<void> {
  for (let table = 0; table < TABLES; table++)
    expect((await run(`select v from ${db}.t${table} order by v`)).flat()).toEqual(VALUES);
}

function keptFolder(dnodeId: number, vgId: number): string {
  return path.join(dnodeOf(dnodeId).dataDir, `vnode_bak/vnode${vgId}`);
}

/** Waits until only the vgroup's current dnodes have files of it. */
async function untilFreed({ vgId, holders }: Vgroup): Promise<void> {
  const hasFiles = (id: number): boolean =>
    existsSync(path.join(dnodeOf(id).dataDir, `vnode/vnode${vgId}`)) ||
    existsSync(keptFolder(id, vgId));
  await until(() => expect([4, 3, 2, 1].filter(hasFiles)).toEqual(holders));
}

async function move({ db, vgId, holders }: Vgroup): Promise<Vgroup> {
  const target = [4, 3, 2, 1].find((id) => !holders.includes(id))!;
  await run(`alter dnode ${holders[0]} balance "vnode:${vgId}-dnode:${target}"`);
  return settled(db, holders.length, holders[0]);
}

test('rows without a good copy fail a copy but no move, and the manual gets them from an older one', async () => {
  const before = await create('sole', 1);
  const { vgId } = before;
  const segment = segmentsOf('sole', before.holders[0]!)[0]!;
  const [partition] = path.basename(segment).split('-');
  // Another replica may have given the file a number that this one uses for another partition.
  const [, number] = path.basename(segmentsOf('sole', before.holders[0]!)[1]!).split('-');
  const copy = path.join(scratch, 'copy');
  cpSync(segment, path.join(copy, `tsdb/${partition}-${number}`));
  truncateSync(segment, 100);
  for (const statement of [`split vgroup ${vgId}`, 'backup database sole'])
    expect(await refusal(cluster.first, statement)).toMatch(
      /is damaged.*vnode_bak.*backups.*--repair/u,
    );

  const dnode = dnodeOf((await move(before)).holders[0]!);
  expect(await refusal(cluster.first, 'select * from sole.s')).toContain('corrupt');
  await dnode.stop();
  await runTool('taosd', ['-c', path.join(dnode.dir, 'cfg'), '--repair'], dnode.dir);
  const page = readFileSync(
    new URL('../../../../docs/operate/recovery.md', import.meta.url),
    'utf8',
  );
  const script = page
    .split('```sh')[1]!
    .split('```')[0]!
    .replaceAll('/var/lib/taos/vnode/vnode2', path.join(dnode.dataDir, `vnode/vnode${vgId}`))
    .replace('/tmp/vnode2/tsdb/1851', `${copy}/tsdb/${partition}`);
  execFileSync('sh', ['-ec', script]);
  await dnode.start();
  await until(async () => (await cluster.first.sql('select * from sole.s')).status === 'succ');
  await expectAllRows('sole');
  expect(existsSync(keptFolder(before.holders[0]!, vgId))).toBe(true);
  await run('drop database sole');
  await run('purge database sole');
});

/** By name, the replica count and the operation. Those that cost a dnode are last. */
const OPERATIONS: [string, number, (vgroup: Vgroup) => Promise<void>][] = [
  [
    'lowered',
    3,
    async ({ db }) => {
      await run(`alter database ${db} replica 1`);
      await untilFreed(await settled(db, 1));
    },
  ],
  ['moved', 2, async (vgroup) => untilFreed(await move(vgroup))],
  [
    'divided',
    3,
    async ({ vgId }) => {
      await run(`split vgroup ${vgId}`);
    },
  ],
  [
    'restored',
    2,
    async ({ db }) => {
      await run(`backup database ${db}`);
      await run(`restore database ${db} as copied until 'latest'`);
      await expectAllRows('copied');
      await run('drop database copied');
      await run('purge database copied');
    },
  ],
  [
    'rebuilt',
    3,
    async ({ db, holders }) => {
      const dead = dnodeOf(holders[0]!);
      await run('alter cluster repairDelay 1');
      await dead.stop('SIGKILL');
      await settled(db, 3, holders[0]);
      await run('alter cluster repairDelay 0');
      await dead.start();
      await cluster.untilReady(dead);
    },
  ],
  [
    'retired',
    2,
    async ({ db, holders }) => {
      await run(`drop dnode ${holders[0]}`);
      await settled(db, 2, holders[0]);
    },
  ],
];

test.each(OPERATIONS)('%s, with %i replicas that are all damaged', async (db, replica, operate) => {
  const vgroup = await create(db, replica);
  damageEach(vgroup);
  await operate(vgroup);
  // The operation itself has met the damage.
  // Backtracking: the repetition follows a fixed text that a line has once.
  await waitForLog(cluster.dnodes, new RegExp(`corrupt segment \\S*/vnode${vgroup.vgId}/`));
  await expectAllRows(db);
  await run(`drop database ${db}`);
  await run(`purge database ${db}`);
});
