/** Tells vnodes which splits a statement knows of, so that it reads and deletes every table in exactly one vgroup. */
import { encodeChanges, joinChanges, type DbMeta, type VnodeService } from '@tdnode/contracts';

/** The vnode calls that a planned query or delete uses. */
export type PlacedVnodes = Pick<VnodeService, 'query' | 'write'>;

/**
 * Wraps `vnodes` for a statement that was planned with these databases. Its writes must be changes.
 * For `floors`, see `SelectEnvironment`.
 */
export function placedVnodes(
  vnodes: VnodeService,
  databases: Iterable<DbMeta>,
  floors?: ReadonlyMap<number, number>,
): PlacedVnodes {
  let splits: Map<number, number> | undefined;
  for (const { vgroups } of databases)
    for (const { vgId, lastSplit } of vgroups)
      if (lastSplit !== undefined) (splits ??= new Map()).set(vgId, lastSplit);
  if (splits === undefined && floors === undefined) return vnodes;
  return {
    query: (request) => {
      const [lastSplit, atLeast] = [splits?.get(request.vgId), floors?.get(request.vgId)];
      return vnodes.query({
        ...request,
        ...(lastSplit === undefined ? {} : { lastSplit }),
        ...(atLeast === undefined ? {} : { atLeast }),
      });
    },
    write: (vgId, kind, payload) => {
      if (splits === undefined) return vnodes.write(vgId, kind, payload);
      const placement = encodeChanges([{ kind: 'placement', lastSplit: splits.get(vgId) ?? 0 }]);
      return vnodes.write(vgId, kind, joinChanges([placement, payload]));
    },
  };
}
