/** `drop dnode`: a dnode leaves the cluster, alive or dead, when nothing is on it that is nowhere else. */
import { ErrorCode, TaosError } from '@tdnode/common';
import type { AdminResult, DnodeState, Session } from '@tdnode/contracts';
import type { DropDnode } from '@tdnode/sql';
import { obstacleTo } from '../cluster/obstacles.ts';
import { dataOn } from '../cluster/view.ts';
import { commit, requireSuperRight, stateOf, type Context } from '../context.ts';
import { notReady } from '../sdb/refusals.ts';
import { done } from './databases.ts';
import { requireDnode } from './dnodes.ts';

/**
 * Begins to drop a dnode: its vnodes move away, then it is forgotten. One that never came, or is empty, is
 * forgotten at once. Refused with the reason, also when it is asked again while it drops: where something is in the way
 * that does not go away by itself (820), and the first of the mnodes while it leads them (819).
 */
export async function dropDnode(
  context: Context,
  statement: DropDnode,
  session: Session,
): Promise<AdminResult> {
  requireSuperRight(context, session);
  const { cluster } = context;
  const dnode = requireDnode(context, statement.dnode);
  refuseFirstMaster(context, dnode);
  if (dataOn(cluster.state, dnode.id).length === 0 && !cluster.state.mnodes.has(dnode.id)) {
    await commit(context, [{ kind: 'dropDnode', id: dnode.id }]);
    return done;
  }
  if (cluster.isGathering)
    throw notReady('the new mnode master has not received status from all dnodes yet');
  const obstacle = obstacleTo(cluster, dnode.id);
  if (obstacle !== undefined)
    throw new TaosError(ErrorCode.MND_NO_ENOUGH_DNODES, undefined, {
      detail: `dnode ${dnode.id} (${dnode.endPoint}) cannot be drained: ${obstacle.sentence}`,
    });
  if (dnode.isDropping) return done;
  await commit(context, [{ kind: 'putDnode', dnode: { ...dnode, isDropping: true } }]);
  cluster.wake();
  return done;
}

/** A later mnode that leads hands over first. The first one is whom the others ask for the way: it is not dropped in passing. */
function refuseFirstMaster(context: Context, { id, endPoint }: DnodeState): void {
  const [first, ...others] = stateOf(context).mnodes.keys();
  if (id !== context.dnode.id || first !== id) return;
  const detail =
    others.length > 0
      ? `dnode ${id} (${endPoint}) is the first mnode and the current master: restart its taosd so that another mnode takes over, then drop it`
      : `dnode ${id} (${endPoint}) has the only copy of the metadata: set numOfMnodes to 2 or 3 to replicate it`;
  throw new TaosError(ErrorCode.MND_NO_REMOVE_MASTER, undefined, { detail });
}
