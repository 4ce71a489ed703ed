/** Converts the mnode's listings to collections of the event stream. */
import { collectRows } from '@tdnode/client';
import type { AdminResult } from '@tdnode/contracts';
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

/** Converts `show cluster dnodes` to entries keyed by id. */
export async function dnodeEntries(answer: AdminResult): Promise<Entries> {
  const rows = await namedRows(answer);
  return entriesOf(
    rows.map((row) => [
      Number(row['id']),
      {
        endPoint: row['end_point'],
        status: row['status'],
        reason: row['reason'],
        role: row['role'],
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

/** Converts `show databases` to entries keyed by name, with the columns that this user sees. */
export async function databaseEntries(answer: AdminResult): Promise<Entries> {
  const rows = await namedRows(answer);
  return entriesOf(rows.map((row) => [String(row['name']), row]));
}
