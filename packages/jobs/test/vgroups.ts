/** The vgroups of the database `d`. */
import type { LocalDnode } from '@tdnode/testcluster';
import { sql } from '@tdnode/testkit';

export async function vgroups(
  dnode: LocalDnode,
): Promise<{ id: number; tables: number; dnode: number }[]> {
  const rows = await sql(dnode, 'show d.vgroups');
  return rows.map(([id, tables, , , first]) => ({
    id: Number(id),
    tables: Number(tables),
    dnode: Number(first),
  }));
}
