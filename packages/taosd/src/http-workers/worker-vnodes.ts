import { ErrorCode, TaosError, type VgId } from '@tdnode/common';
import { remoteVnodes, type CallClient, type VnodeService } from '@tdnode/contracts';
import type { DirectEngineClient } from '@tdnode/vnode';

/**
 * Creates the vnode client of an HTTP worker. While the dnode is the only one in its cluster
 * (`singleDnodeFlag` is 1), every vnode is local and frequent calls go straight to the engine
 * threads. All other calls go through the main thread, which knows where vnodes are and which
 * replica leads.
 */
export function workerVnodes(
  main: CallClient,
  engines: DirectEngineClient,
  singleDnodeFlag: SharedArrayBuffer,
): VnodeService {
  const routed = remoteVnodes(main);
  const isAlone = new Uint8Array(singleDnodeFlag);
  /**
   * Vgroups that no local engine has. Their calls go to the main thread, which reports the cause.
   */
  const missing = new Set<VgId>();
  const isLocal = (vgId: VgId): boolean =>
    Atomics.load(isAlone, 0) === 1 && !missing.has(vgId) && engines.reaches(vgId);
  const trackMissing = <T>(vgId: VgId, response: Promise<T>): Promise<T> =>
    response.catch((error: unknown) => {
      if (error instanceof TaosError && error.code === ErrorCode.VND_INVALID_VGROUP_ID)
        missing.add(vgId);
      throw error;
    });
  const local = engines.vnodes;
  return {
    ...routed,
    write: (vgId, kind, payload) =>
      kind === 'submit' && isLocal(vgId)
        ? trackMissing(vgId, engines.submit(vgId, payload))
        : routed.write(vgId, kind, payload),
    query: (request) => (isLocal(request.vgId) ? local : routed).query(request),
    feed: (request) => (isLocal(request.vgId) ? local : routed).feed(request),
    tags: (request) =>
      isLocal(request.vgId)
        ? trackMissing(request.vgId, local.tags(request))
        : routed.tags(request),
  };
}
