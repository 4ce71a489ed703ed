/** Clusters with a folder as their backup target, and a database to back up. */
import { mkdirSync, readdirSync } from 'node:fs';
import path from 'node:path';
import { moment, startCluster, type LocalCluster, type LocalDnode } from '@tdnode/testcluster';
import { FastClock, createMeters, sql, temporaryFolder } from '@tdnode/testkit';

const SMALL_VGROUPS = { minTablesPerVnode: 4, tableIncStepPerVnode: 4, maxVgroupsPerDb: 2 };
export const ARCHIVING = { backupWal: 1, backupWalInterval: 1 };
/** Clusters that share a target must agree on the time. */
export const clock = new FastClock();

export function newTarget(): string {
  const parent = temporaryFolder('backups');
  mkdirSync(`${parent}/target`);
  return `${parent}/target`;
}

export function clusterWith(dnodes: number, target: string, settings = {}): Promise<LocalCluster> {
  return startCluster({
    dnodes,
    clock,
    settings: { ...SMALL_VGROUPS, backupTarget: `file://${target}`, ...settings },
  });
}

export async function fill(dnode: LocalDnode, db: string, options = ''): Promise<void> {
  await sql(dnode, `create database ${db} days 1 update 1 ${options}`);
  await createMeters(dnode, db, 8);
  await sql(dnode, `create table ${db}.notes (ts timestamp, text nchar(20))`);
  await sql(dnode, `insert into ${db}.notes values (now, '温度')`);
  for (let i = 0; i < 8; i++) {
    const rows = Array.from(
      { length: 500 },
      (_, k) => `(now - ${k * 13}m, ${Math.imul(k + i, 2_654_435_761) >> 1})`,
    );
    await sql(dnode, `insert into ${db}.t${i} values ${rows.join('')}`);
  }
}

export async function backups(dnode: LocalDnode): Promise<Record<string, unknown>[]> {
  const { head = [], data = [] } = await dnode.sql('show backups');
  return data.map((row) => Object.fromEntries(head.map((name, i) => [name, row[i]])));
}

export function objectsIn(target: string): string[] {
  const entries = readdirSync(target, { recursive: true, withFileTypes: true });
  return entries
    .filter((entry) => entry.isFile())
    .map(({ parentPath, name }) => path.join(parentPath, name));
}

/** A time after everything so far, and before everything that follows. */
export async function instant(): Promise<string> {
  return new Date(await moment(clock)).toISOString();
}
