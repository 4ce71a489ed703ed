/** Converts the mnode's listings to collections of the event stream. */
import { collectRows } from '@tdnode/client';
import type { AdminResult, DiskReport } from '@tdnode/contracts';
import { entriesOf, type Entries } from './console-view.ts';

/** A row's cells, by column name. */
export type Row = Readonly<Record<string, string | number | null>>;

/** Reads a result as named rows. Integers beyond 2⁵³ lose precision. */
export async function namedRows(answer: AdminResult): Promise<Row[]> {
  const { columns, rows } = await collectRows(
    answer.kind === 'rows' ? { ...answer, precision: 'ms' } : answer,
  );
  return rows.map((row) =>
    Object.fromEntries(
      columns.map(({ name }, i) => {
        const value = row[i]!;
        return [name, typeof value === 'bigint' ? Number(value) : value];
      }),
    ),
  );
}

/** Converts `show cluster dnodes`, with the rows of `show cluster maintenance`, to entries keyed by id. */
export async function dnodeEntries(
  answer: AdminResult,
  maintenance: readonly Row[],
): Promise<Entries> {
  const marks = new Map(maintenance.map((row) => [row['id'], row]));
  const rows = await namedRows(answer);
  return entriesOf(
    rows.map((row) => [
      Number(row['id']),
      {
        endPoint: row['end_point'],
        status: row['status'],
        reason: row['reason'],
        role: row['role'],
        zone: marks.get(row['id'])?.['zone'] ?? '',
        isDrained: marks.get(row['id'])?.['drained'] === 'yes',
        mnode: row['mnode'],
        mnodeDamage: row['mnode_damage'],
        cores: row['cores'],
        cpu: Math.round(Number(row['cpu'])),
        memory: Math.round(Number(row['memory'])),
        disk: Math.round(Number(row['disk'])),
        created: row['create_time'],
      },
    ]),
  );
}

/**
 * Converts the rows of `show cluster vnodes` that belong to `dbs` to entries keyed by
 * `vgroup@dnode`.
 */
export function vnodeEntries(rows: readonly Row[], dbs: Entries): Entries {
  const visible = rows.filter((row) => dbs.has(String(row['db'])));
  return entriesOf(
    visible.map((row) => [
      `${row['vnode']}@${row['dnode']}`,
      {
        vgId: row['vnode'],
        dnode: row['dnode'],
        db: row['db'],
        role: row['status'],
        tables: row['tables'],
        rows: row['rows'],
        bytes: row['bytes'],
        version: row['version'],
        lag: row['lag'],
        move: row['move'],
        damage: row['damage'],
      },
    ]),
  );
}

/** Converts the rows of `show cluster disks` to entries. */
export function diskEntries(rows: readonly Row[]): Entries {
  return entriesOf(
    rows.map((row) =>
      diskEntry(Number(row['dnode']), {
        folder: String(row['folder']),
        state: String(row['state']),
        reason: String(row['reason']),
        totalBytes: Number(row['total_bytes']),
        freeBytes: Number(row['free_bytes']),
        errors: Number(row['errors']),
        probeMs: Number(row['sync_ms']),
      }),
    ),
  );
}

/** Returns a disk's key, `folder@dnode`, and its entry. */
export function diskEntry(
  dnode: number,
  disk: Omit<DiskReport, 'state'> & { readonly state: string },
): [key: string, value: object] {
  const { folder, state, reason, totalBytes, errors } = disk;
  const rounded = { freeBytes: coarse(disk.freeBytes), syncMs: Math.round(disk.probeMs) };
  return [`${folder}@${dnode}`, { dnode, folder, state, reason, totalBytes, errors, ...rounded }];
}

/** Rounds to MiB, so that an idle dnode produces few changes. */
export function coarse(bytes: number): number {
  const MIB = 1024 ** 2;
  return Math.round(bytes / MIB) * MIB;
}

/** Converts `show databases` to entries keyed by name, with the columns that this user sees. */
export async function databaseEntries(answer: AdminResult): Promise<Entries> {
  const rows = await namedRows(answer);
  return entriesOf(rows.map((row) => [String(row['name']), row]));
}
