/** A cluster on disks of a few MiB, and rows of a known size for it. */
import { startCluster, type LocalCluster, type LocalDnode } from '@tdnode/testcluster';
import { endPoint, objectsOf, sql } from '@tdnode/testkit';

export const MIB = 1024 ** 2;
export const T0 = 1_700_000_000_000;
export const ROWS_PER_MIB = 128;
const ROWS_PER_INSERT = 64;
const ROW_BYTES = MIB / ROWS_PER_MIB;

export async function startOnDisks(
  sizes: readonly number[],
  more: Record<string, number> = {},
): Promise<LocalCluster> {
  const settings = {
    numOfMnodes: 1,
    balance: 0,
    dropGrace: 86_400,
    maxSQLLength: MIB,
    minimalDataDirGB: 0.001,
    ...more,
  };
  const cluster = await startCluster({ dnodes: 0, settings });
  for (const size of sizes) await joinOnDisk(cluster, size);
  return cluster;
}

export async function joinOnDisk(cluster: LocalCluster, mebibytes: number): Promise<LocalDnode> {
  const dnode = await cluster.add();
  dnode.fs.capacity = mebibytes * MIB;
  if (dnode !== cluster.first) await sql(cluster.first, `create dnode '${endPoint(dnode)}'`);
  await dnode.start();
  await cluster.untilReady(dnode);
  return dnode;
}

export async function createDatabase(dnode: LocalDnode, db: string, replica = 1): Promise<void> {
  await sql(dnode, `create database ${db} replica ${replica} comp 0 keep 36500`);
  await sql(dnode, `create table ${db}.s (ts timestamp, pad binary(${ROW_BYTES})) tags (g int)`);
}

/** Writes rows at the times from `T0 + from` on. `table` includes its database. */
export async function load(
  dnode: LocalDnode,
  table: string,
  rows: number,
  from = 0,
): Promise<void> {
  const [db] = table.split('.');
  for (let done = 0; done < rows; done += ROWS_PER_INSERT) {
    const values = Array.from({ length: Math.min(ROWS_PER_INSERT, rows - done) }, (_, i) => {
      const time = T0 + from + done + i;
      return `(${time}, '${`${table}${time}`.padEnd(ROW_BYTES, 'x')}')`;
    });
    const text = `insert into ${table} using ${db}.s tags (1) values ${values.join('')}`;
    const { status, desc } = await dnode.sql(text);
    if (status !== 'succ') throw new Error(`an insert into ${table} failed: ${desc}`);
  }
}

/** The MiB of one dnode in `show cluster space`, by purpose. */
export async function spaceOf(cluster: LocalCluster, id = 1): Promise<Record<string, number>> {
  const rows = await objectsOf(cluster.first, 'show cluster space');
  const own = rows.filter((row) => row['dnode'] === id);
  return Object.fromEntries(own.map((row) => [row['purpose'], Number(row['bytes']) / MIB]));
}

/** Lets another program take all but `mebibytes` of the disk. */
export function leaveFree({ fs }: LocalDnode, mebibytes: number): void {
  const file = fs.open('/foreign', 'create');
  file.write(new Uint8Array(Math.max(0, Math.floor(fs.freeBytes() - mebibytes * MIB))), 0);
  file.close();
}
