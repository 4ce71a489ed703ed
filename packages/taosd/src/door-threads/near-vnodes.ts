import { ErrorCode, TaosError, type VgId } from '@tdnode/common';
import { remoteVnodes, type CallClient, type VnodeService } from '@tdnode/contracts';
import type { VisitedEngines } from '@tdnode/vnode';

/**
 * Creates the vnode client of an HTTP worker. While the dnode is the only one in its cluster
 * (`soleDnodeFlag` is 1), every vnode is local and frequent calls go straight to the engine
 * threads. All other calls go through the main thread, which knows where vnodes are and which
 * replica leads.
 */
export function nearVnodes(
  main: CallClient,
  engines: VisitedEngines,
  solitude: SharedArrayBuffer,
): VnodeService {
  const routed = remoteVnodes(main);
  const isAlone = new Uint8Array(solitude);
  /**
   * Vgroups that no local engine has. Their calls go to the main thread, which reports the cause.
   */
  const missing = new Set<VgId>();
  const isNear = (vgId: VgId): boolean =>
    Atomics.load(isAlone, 0) === 1 && !missing.has(vgId) && engines.reaches(vgId);
  const noting = <T>(vgId: VgId, response: Promise<T>): Promise<T> =>
    response.catch((error: unknown) => {
      if (error instanceof TaosError && error.code === ErrorCode.VND_INVALID_VGROUP_ID)
        missing.add(vgId);
      throw error;
    });
  const near = engines.vnodes;
  return {
    ...routed,
    write: (vgId, kind, payload) =>
      kind === 'submit' && isNear(vgId)
        ? noting(vgId, engines.submit(vgId, payload))
        : routed.write(vgId, kind, payload),
    query: (request) => (isNear(request.vgId) ? near : routed).query(request),
    feed: (request) => (isNear(request.vgId) ? near : routed).feed(request),
    tags: (request) =>
      isNear(request.vgId) ? noting(request.vgId, near.tags(request)) : routed.tags(request),
  };
}
