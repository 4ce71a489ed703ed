/**
 * Two hosts without an arbitrator: each is stopped under write load, then the second and the first
 * lose their disk in turn and return. Data on the remaining host must stay available without a
 * failed statement, and no acknowledged row may be lost.
 */
import { skipUnless } from '@tdnode/testkit';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { NEEDS_MACHINES, hasOverlays, hasSystemd } from './lab-machine.ts';
import { hasLab } from './lab.ts';
import { ServiceHosts } from './service-hosts.ts';

const canRun = hasLab && hasOverlays() && hasSystemd();
const hosts = new ServiceHosts('two');

beforeAll(async () => {
  if (!canRun) return;
  // Without `adjustMaster`, leaders stay where a stop has moved them.
  await hosts.start(2, { maxVgroupsPerDb: 1, adjustMaster: 0 });
  for (const db of ['a', 'b']) makeTables(db, 2);
});
afterAll(async () => {
  if (canRun) await hosts.dispose();
});

/** Creates the tables that `hosts.write` fills. */
function makeTables(db: string, replica: number): void {
  hosts.sql('hadoop1', `create database ${db} replica ${replica}`);
  hosts.sql('hadoop1', `create table ${db}.meters (ts timestamp, v int) tags (n int)`);
  const tables = Array.from({ length: 20 }, (_, i) => `${db}.t${i} using ${db}.meters tags (${i})`);
  hosts.sql('hadoop1', `create table ${tables.join(' ')}`);
}

const onHosts = (name: string, story: () => Promise<void>): void =>
  test(name, async (context) => {
    skipUnless(context, canRun, NEEDS_MACHINES);
    await story();
  });

/** Waits until both replicas of a database's only vgroup are in sync. */
const inSync = (host: string, db: string): Promise<void> =>
  hosts.untilRows(host, `show ${db}.vgroups`, ([vgroup]) => vgroup?.[3] === 2);

/** Starts a writer and waits for its first row; the returned function ends it. */
async function startWriter(host: string, db: string) {
  const end = hosts.write(host, `${db}.t`);
  await hosts.untilRows(host, `select count(*) from ${db}.meters`, (rows) => rows.length > 0);
  return end;
}

/** Rows that the first tests leave, by database. */
const written = new Map<string, number>();

const rowsOf = (host: string, db: string): unknown =>
  hosts.sql(host, `select count(*) from ${db}.meters`)[0]?.[0];

for (const { stopped, other, db } of [
  { stopped: 'hadoop1', other: 'hadoop2', db: 'a' },
  { stopped: 'hadoop2', other: 'hadoop1', db: 'b' },
])
  onHosts(`${stopped} is stopped gracefully during writes`, async () => {
    await inSync(other, db);
    const end = await startWriter(other, db);
    hosts.run(stopped, 'systemctl stop taosd');
    expect(hosts.sql(other, `select last_row(v) from ${db}.meters`)).toHaveLength(1);
    hosts.run(stopped, 'systemctl start taosd');
    await inSync(other, db);
    const { rows, failures } = await end();
    expect(failures).toEqual([]);
    for (const host of [other, stopped]) expect(rowsOf(host, db)).toBe(rows);
    written.set(db, rows);
  });

/** The database that `ledByFirst` created. */
let led = '';

/** Creates a database whose first replica, the preferred leader, is on hadoop1. */
function ledByFirst(): string {
  for (const db of ['c', 'd', 'e', 'f']) {
    makeTables(db, 2);
    if (hosts.sql('hadoop1', `show ${db}.vgroups`)[0]?.[4] === 1) return db;
  }
  throw new Error('hadoop1 leads no vgroup');
}

onHosts(
  'hadoop2 loses its disk: the vgroups that hadoop1 leads and the metadata stay available',
  async () => {
    led = ledByFirst();
    await inSync('hadoop1', led);
    const end = await startWriter('hadoop1', led);
    hosts.wipe('hadoop2');
    makeTables('alone', 1);
    hosts.sql('hadoop1', 'insert into alone.t0 values (now, 1)');
    const { rows, failures } = await end();
    expect(failures).toEqual([]);
    expect(rowsOf('hadoop1', led)).toBe(rows);

    hosts.run('hadoop2', 'systemctl start taosd'); // under its name, with an empty disk
    await hosts.untilReady();
    await inSync('hadoop1', led);
    expect(rowsOf('hadoop2', led)).toBe(rows);
  },
);

onHosts(
  'the vgroups that hadoop2 led become available once its disk is declared permanently lost',
  async () => {
    hosts.run('hadoop1', 'systemctl stop taosd');
    hosts.run('hadoop1', 'taosd --take-over hadoop2 --yes');
    hosts.run('hadoop1', 'systemctl start taosd');
    await hosts.untilReady();
    for (const [db, rows] of written) {
      await inSync('hadoop1', db);
      expect(rowsOf('hadoop1', db)).toBe(rows);
    }
  },
);

onHosts(
  'hadoop1 loses its disk: hadoop2 takes over, and resynchronizes it when it returns',
  async () => {
    hosts.sql('hadoop1', 'drop database alone'); // has no other copy
    await inSync('hadoop1', led);
    const rows = Number(rowsOf('hadoop1', led));
    hosts.wipe('hadoop1');
    hosts.run('hadoop2', 'systemctl stop taosd');
    hosts.run('hadoop2', 'taosd --take-over hadoop1 --yes');
    hosts.run('hadoop2', 'systemctl start taosd');
    await hosts.untilRows(
      'hadoop2',
      `select count(*) from ${led}.meters`,
      ([row]) => row?.[0] === rows,
    );
    hosts.sql('hadoop2', `insert into ${led}.t0 values (now, 1)`);

    hosts.configure('hadoop1', ['secondEp hadoop2:6030']); // otherwise it would not know which cluster to join
    hosts.run('hadoop1', 'systemctl start taosd');
    await hosts.untilReady('hadoop2');
    await inSync('hadoop2', led);
    expect(rowsOf('hadoop1', led)).toBe(rows + 1);
  },
);
