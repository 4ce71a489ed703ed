/** Finds the vgroups that `flush`, `compact` and `check` name, with their replicas. */
import { ErrorCode, TaosError } from '@tdnode/common';
import type { MnodeService, Session } from '@tdnode/contracts';
import type { Literal } from '@tdnode/sql';
import type { LocatedVgroup } from '../catalog/following-moves.ts';
import { shown } from '../system/system-table.ts';

/** Throws if there is no such database. */
export async function vgroupsOfDatabase(
  name: string,
  mnode: Pick<MnodeService, 'database'>,
): Promise<readonly LocatedVgroup[]> {
  const db = await mnode.database(name);
  if (db !== undefined) return db.vgroups.map((vgroup) => ({ ...vgroup, db: name }));
  throw new TaosError(ErrorCode.MND_INVALID_DB, undefined, {
    detail: `there is no database '${name}'`,
  });
}

/** Finds vgroups by id in any database, without duplicates. Throws for an unknown id. */
export async function vgroupsById(
  ids: readonly Literal[],
  mnode: MnodeService,
  session: Session,
): Promise<readonly LocatedVgroup[]> {
  const wanted = new Set(ids.map(({ text }) => Number(text)));
  const databases = new Set<string>();
  for await (const rows of shown({ mnode, session }, 'show cluster vnodes'))
    for (const { vnode, db } of rows) if (wanted.has(Number(vnode))) databases.add(String(db));
  const found = new Map<number, LocatedVgroup>();
  for (const name of databases)
    for (const vgroup of await vgroupsOfDatabase(name, mnode))
      if (wanted.has(vgroup.vgId)) found.set(vgroup.vgId, vgroup);
  const unknown = ids.find(({ text }) => !found.has(Number(text)));
  if (unknown === undefined) return [...found.values()];
  throw new TaosError(ErrorCode.VND_INVALID_VGROUP_ID, undefined, {
    detail: `there is no vgroup ${unknown.text}; see show vgroups`,
  });
}
