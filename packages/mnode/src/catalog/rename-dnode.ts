/** `alter dnode 3 endpoint 'new:6030'`: lets an offline dnode return under another endpoint. */
import { ErrorCode, TaosError } from '@tdnode/common';
import type { AdminResult, DnodeState } from '@tdnode/contracts';
import { commit, stateOf, type Context } from '../context.ts';
import { done } from './databases.ts';
import { requireReachable, endPointOf } from './dnodes.ts';

/**
 * Changes a dnode's endpoint. `text` is `fqdn:port`, or a host name, which keeps the port. Throws
 * MND_INVALID_DNODE_CFG_OPTION while the dnode is online, because its status reports then set the
 * endpoint from its taos.cfg.
 */
export async function renameDnode(
  context: Context,
  dnode: DnodeState,
  text: string,
): Promise<AdminResult> {
  const endPoint = endPointOf(text, dnode.endPoint.split(':').at(-1)!);
  if (endPoint === dnode.endPoint) return done;
  for (const other of stateOf(context).dnodes.values()) {
    if (other.id === dnode.id) continue;
    if (other.endPoint === endPoint)
      throw new TaosError(ErrorCode.MND_DNODE_ALREADY_EXIST, undefined, {
        detail: `${endPoint} is dnode ${other.id}`,
      });
    requireReachable(other, endPoint);
  }
  if (context.cluster.liveness.isOnline(dnode.id))
    throw new TaosError(ErrorCode.MND_INVALID_DNODE_CFG_OPTION, undefined, {
      detail: `dnode ${dnode.id} is online as ${dnode.endPoint}: set fqdn and serverPort in its taos.cfg and restart it, the cluster then adopts the new name`,
    });
  await commit(context, [{ kind: 'putDnode', dnode: { ...dnode, endPoint } }]);
  context.cluster.admission.invite(dnode.id);
  context.cluster.wake();
  return done;
}
