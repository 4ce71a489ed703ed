/**
 * Tells vnodes which vgroup splits a statement was planned after. A split moves tables to another
 * vgroup, and the statement must read or delete from every table in exactly one of them.
 */
import { encodeChanges, joinChanges, type DbMeta, type VnodeService } from '@tdnode/contracts';

/** The vnode calls that a planned query or delete uses. */
export type PlacedVnodes = Pick<VnodeService, 'query' | 'write'>;

/**
 * Wraps `vnodes` so that every query and write carries its vgroup's last split, as listed in
 * `databases`, and every query `readsExpired`. Writes must be of kind `change`, not `submit`.
 */
export function placedVnodes(
  {
    vnodes,
    readsExpired = false,
  }: { readonly vnodes: VnodeService; readonly readsExpired?: boolean },
  databases: readonly Pick<DbMeta, 'vgroups'>[],
): PlacedVnodes {
  let splits: Map<number, number> | undefined;
  for (const { vgroups } of databases)
    for (const { vgId, lastSplit } of vgroups)
      if (lastSplit !== undefined) (splits ??= new Map()).set(vgId, lastSplit);
  if (splits === undefined && !readsExpired) return vnodes;
  return {
    query: (request) => {
      const lastSplit = splits?.get(request.vgId);
      const placed = lastSplit === undefined ? request : { ...request, lastSplit };
      return vnodes.query(readsExpired ? { ...placed, readsExpired } : placed);
    },
    write: (vgId, kind, payload) => {
      const placement = encodeChanges([{ kind: 'placement', lastSplit: splits?.get(vgId) ?? 0 }]);
      return vnodes.write(vgId, kind, joinChanges([placement, payload]));
    },
  };
}
