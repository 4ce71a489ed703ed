/**
 * Finds tables that cannot be dumped because their vgroup has no leader. They are reported, and the
 * rest is dumped.
 */
import { collectRows, type CellValue, type SqlClient } from '@tdnode/client';
import { printName } from '@tdnode/sql';
import type { DatabaseDef } from '../format/manifest.ts';

/**
 * How long a vgroup may be without a leader before it counts as unreachable; longer than an
 * election.
 */
const LEADER_WAIT_MS = 5_000;
const PAUSE_MS = 500;

/** The tables of vgroups that cannot be reached. */
export class UnreachableTables {
  readonly #byDb = new Map<string, ReadonlySet<string>>();
  /** One warning per vgroup, for the user. */
  readonly warnings: string[] = [];

  /** Whether any table of the database is unreachable. */
  hasAny(db: string): boolean {
    return this.#byDb.has(db);
  }

  has(db: string, table: string): boolean {
    return this.#byDb.get(db)?.has(table) === true;
  }

  /** Records the tables in `lost`, which maps each unreachable vgroup to its hosts. */
  add(
    db: string,
    lost: ReadonlyMap<number, string>,
    tables: readonly { readonly name: string; readonly vgId: number }[],
  ): void {
    const gone = tables.filter(({ vgId }) => lost.has(vgId));
    if (gone.length === 0) return;
    this.#byDb.set(db, new Set(gone.map(({ name }) => name)));
    for (const [vgId, hosts] of lost) {
      const count = gone.filter((table) => table.vgId === vgId).length;
      if (count === 0) continue;
      this.warnings.push(
        `left out: ${count} ${count === 1 ? 'table' : 'tables'} of ${db} in vgroup ${vgId}, which cannot be reached on ${hosts}`,
      );
    }
  }
}

/** Finds the tables of these databases that cannot be read at present. */
export async function findUnreachable(
  client: SqlClient,
  databases: readonly DatabaseDef[],
): Promise<UnreachableTables> {
  const lost = new UnreachableTables();
  for (const { name } of databases) {
    const vgroups = await vgroupsWithoutLeader(client, name);
    if (vgroups.size === 0) continue;
    const { columns, rows } = await collectRows(
      await client.execute(`show ${printName(name)}.tables`),
    );
    const [table, vgId] = ['table_name', 'vgid'].map((columnName) =>
      columns.findIndex((column) => column.name.toLowerCase() === columnName),
    );
    const tables = rows.map((row) => ({ name: String(row[table!]), vgId: Number(row[vgId!]) }));
    lost.add(name, vgroups, tables);
  }
  return lost;
}

/**
 * Returns the leaderless vgroups by id, with their hosts. Waits up to `LEADER_WAIT_MS` for
 * elections.
 */
async function vgroupsWithoutLeader(
  client: SqlClient,
  db: string,
): Promise<ReadonlyMap<number, string>> {
  const end = performance.now() + LEADER_WAIT_MS;
  for (;;) {
    const { rows } = await collectRows(await client.execute(`show ${printName(db)}.vgroups`));
    const without = rows.filter((row) => !row.includes('master'));
    if (without.length === 0 || performance.now() > end) return withHosts(client, without);
    await new Promise((resolve) => setTimeout(resolve, PAUSE_MS));
  }
}

/** From this column of `show vgroups` on, dnode ids and roles alternate. */
const FIRST_DNODE = 4;

async function withHosts(
  client: SqlClient,
  vgroups: readonly (readonly CellValue[])[],
): Promise<ReadonlyMap<number, string>> {
  if (vgroups.length === 0) return new Map();
  const { rows } = await collectRows(await client.execute('show dnodes'));
  const endPoints = new Map(rows.map(([id, endPoint]) => [Number(id), String(endPoint)]));
  return new Map(
    vgroups.map((row) => {
      const ids = row.filter((_, i) => i >= FIRST_DNODE && i % 2 === 0).map(Number);
      const hosts = ids.filter((id) => id > 0).map((id) => endPoints.get(id) ?? `dnode ${id}`);
      return [Number(row[0]), hosts.join(', ')];
    }),
  );
}
