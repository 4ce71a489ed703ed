import { errorMessageOf, mayAccess } from '@tdnode/common';
import { UsageOwner, type DbMeta, type DiskUsage, type VgroupMeta } from '@tdnode/contracts';
import { printName } from '@tdnode/sql';
import {
  DB_NAME_BYTES,
  TABLE_NAME_BYTES,
  bigint,
  databasesOf,
  int,
  shown,
  text,
  type Row,
  type Scan,
  type SystemTable,
} from './system-table.ts';

const NOTE_CHARACTERS = 256;
const NOTHING = {
  disk_bytes: 0,
  shared_bytes: 0,
  replicated_bytes: 0,
  disk_rows: 0,
  unflushed_rows: 0,
};

type Totals = typeof NOTHING;

/**
 * `ins_stable_disk_usage`: the space that each supertable and rollup takes on the leaders of its
 * vgroups. The number of vgroups that did not answer is repeated in every row, so that no `where`
 * condition can hide that the figures are incomplete.
 */
export const diskUsageTable: SystemTable = {
  columns: [
    text('db_name', DB_NAME_BYTES),
    text('type', 21),
    text('stable_name', TABLE_NAME_BYTES),
    text('tsma_name', TABLE_NAME_BYTES),
    ...Object.keys(NOTHING).map((name) => bigint(name)),
    int('missing_vgroups'),
    text('note', NOTE_CHARACTERS),
  ],
  async *pages(scan) {
    for (const name of await databasesOf(scan)) {
      // Usage is not known per child table, so a user who has only grants on tables sees none.
      if (!mayAccess(scan.user, { db: name, right: 'any' })) continue;
      const database = await scan.mnode.database(name);
      // It may have been dropped since it was listed.
      if (database !== undefined) yield await usageRows(database, scan);
    }
  },
};

async function usageRows(database: DbMeta, scan: Scan): Promise<Row[]> {
  const labels = await labelsOf(database, scan);
  const vgroups = [...database.vgroups, ...(database.hidden ?? [])];
  const totals = new Map<number, Totals>();
  const failures: string[] = [];
  const ask = async (vgroup: VgroupMeta): Promise<void> => {
    const { vgId, lastSplit = 0, replicas } = vgroup;
    const isDropped = database.hidden?.includes(vgroup) === true;
    try {
      for (const usage of await scan.vnodes.diskUsage({ vgId, lastSplit })) {
        const owner =
          isDropped || !labels.has(usage.owner) ? UsageOwner.droppedTables : usage.owner;
        totals.set(owner, plus(totals.get(owner) ?? NOTHING, usage, replicas.length));
      }
    } catch (error) {
      failures.push(`vgroup ${vgId}: ${errorMessageOf(error)}`);
    }
  };
  await Promise.all(vgroups.map(ask));
  // An owner for which no vgroup has reported usage gets zeros if all vgroups have answered, and
  // NULLs otherwise.
  const unreported = failures.length === 0 ? NOTHING : {};
  return Array.from(labels, ([owner, label]) => ({
    db_name: database.name,
    ...label,
    ...(totals.get(owner) ?? unreported),
    missing_vgroups: failures.length,
    note: failures[0]?.slice(0, NOTE_CHARACTERS),
  }));
}

/**
 * The columns that name each *owner* of disk space in a database: a supertable, a rollup, all
 * normal tables, or all dropped tables.
 */
async function labelsOf({ name: db, rollups = [] }: DbMeta, scan: Scan): Promise<Map<number, Row>> {
  const labels = new Map<number, Row>();
  for await (const rows of shown(scan, `show ${printName(db)}.stables`)) {
    const names = rows.map(({ name }) => String(name));
    for (const table of await scan.mnode.tables(db, names))
      if (table !== undefined)
        labels.set(table.uid, { type: 'SUPER_TABLE', stable_name: table.name });
  }
  for (const { uid, name, sourceUid } of rollups)
    labels.set(uid, { ...labels.get(sourceUid), type: 'TSMA', tsma_name: name });
  labels.set(UsageOwner.normalTables, { type: 'NORMAL_TABLES' });
  labels.set(UsageOwner.droppedTables, { type: 'DROPPED_TABLES' });
  return labels;
}

function plus(totals: Totals, usage: DiskUsage, replicas: number): Totals {
  return {
    disk_bytes: totals.disk_bytes + usage.bytes,
    shared_bytes: totals.shared_bytes + usage.sharedBytes,
    replicated_bytes: totals.replicated_bytes + usage.bytes * replicas,
    disk_rows: totals.disk_rows + usage.rows,
    unflushed_rows: totals.unflushed_rows + usage.unflushedRows,
  };
}
