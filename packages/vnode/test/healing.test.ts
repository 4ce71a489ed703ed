/** Damaged replicas as clients and operators see them: two dnodes, of which only the leader serves reads. */
import { LocalCluster, type LocalDnode } from '@tdnode/testcluster';
import { until, sql } from '@tdnode/testkit';
import { beforeAll, expect, test } from 'vitest';

/** More than fit into the first batches of a result. */
const ROWS = 60_000;
const PER_INSERT = 20_000;
const START = 1_600_000_000_000;

const cluster = new LocalCluster({ settings: { slaveQuery: 0, scrubRate: 0 } });
const dnodes: LocalDnode[] = [];

async function untilInSync(): Promise<void> {
  await until(async () => {
    const { data = [] } = await cluster.first.sql('show cluster vnodes');
    return (
      data
        .map((row) => row[3])
        .toSorted()
        .join() === 'master,slave'
    );
  });
}

/** The segment files of a dnode, largest first. */
function segmentsOf({ fs }: LocalDnode): string[] {
  const folder = '/data/vnode/vnode2/tsdb';
  return fs
    .list(folder)
    .filter((name) => name.endsWith('.seg'))
    .map((name) => `${folder}/${name}`)
    .toSorted((a, b) => fs.readFile(b).length - fs.readFile(a).length);
}

async function restart(end: 'stop' | 'kill', whileStopped = (): void => {}): Promise<void> {
  await Promise.all(dnodes.map((dnode) => dnode[end]()));
  whileStopped();
  await Promise.all(dnodes.map((dnode) => dnode.startServing()));
  await untilInSync();
}

/** Changes one byte of each dnode's segment, at a share of its size. */
async function damageSegments(shares: readonly number[]): Promise<void> {
  // A stop flushes only what the replica knows to be synced on both.
  while (dnodes.some((dnode) => segmentsOf(dnode).length === 0)) await restart('stop');
  // A graceful stop may trim the leader's WAL beyond the follower's. The follower would then get a
  // snapshot, which replaces its damaged file before any query reads it.
  await restart('kill', () => {
    for (const [i, dnode] of dnodes.entries()) {
      const file = segmentsOf(dnode)[0]!;
      dnode.fs.damage(file, (bytes) => {
        bytes[Math.floor(bytes.length * shares[i]!)]! ^= 1;
      });
    }
  });
}

async function metrics(): Promise<string> {
  const pages = dnodes.map(async ({ rest }) => (await fetch(`${rest}/metrics`)).text());
  return (await Promise.all(pages)).join('');
}

beforeAll(async () => {
  dnodes.push(await cluster.join(), await cluster.join());
  await sql(cluster.first, 'create database d replica 2 quorum 2 wal 2 fsync 0');
  await sql(cluster.first, 'create table d.t (ts timestamp, v double)');
  await untilInSync();
  for (let from = 0; from < ROWS; from += PER_INSERT) {
    const rows = Array.from({ length: PER_INSERT }, (_, i) => from + i);
    const values = rows.map((i) => `(${START + i},${Math.sin(i)})`).join('');
    await sql(cluster.first, `insert into d.t values ${values}`);
  }
});

test('a result that meets a different bad block on each replica is complete, and both heal', async () => {
  await damageSegments([0.8, 0.9]);
  const rows = await sql(cluster.first, 'select v from d.t');
  expect(rows).toHaveLength(ROWS);
  expect(rows.findIndex(([v], i) => Math.abs(Number(v) - Math.sin(i)) > 1e-8)).toBe(-1);
  await until(async () => {
    const { data = [] } = await cluster.first.sql('check database d');
    return data.filter((row) => row.includes('ok')).length === 2;
  });
  expect((await metrics()).match(/^tdnode_vnode_repairs\S* [1-9]/gmu)).toHaveLength(2);
});

test('rows that no replica has any more fail, and the damage is shown', async () => {
  await damageSegments([0.1, 0.1]);
  expect(await cluster.first.sql('select v from d.t where v > 0.999')).toMatchObject({
    code: 0x0608,
  });
  await until(async () => {
    const rows = await sql(cluster.first, 'show cluster vnodes');
    return rows.every((row) => /^no sound copy: tsdb\/.*\.seg$/u.test(String(row.at(-3))));
  });
  expect((await metrics()).match(/^tdnode_vnode_damaged_files\S* 1$/gmu)).toHaveLength(2);
  expect(await sql(cluster.first, `select v from d.t where ts = ${START + ROWS - 1}`)).toHaveLength(
    1,
  );
});
