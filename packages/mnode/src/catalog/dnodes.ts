/** `create dnode` and `alter dnode … balance`: cluster membership and manual moves. */
import { ErrorCode, TaosError, invalidOperation, splitEndPoint } from '@tdnode/common';
import { DNODES_MAX, type AdminResult, type DnodeState, type Session } from '@tdnode/contracts';
import type { CreateDnode } from '@tdnode/sql';
import { roomText } from '../balance/space.ts';
import { spreadGain } from '../balance/zones.ts';
import { findVgroup, dnodesWithDiskSpace } from '../cluster/view.ts';
import { commit, requireSuperRight, stateOf, type Context } from '../context.ts';
import { newMove } from '../sdb/db-state.ts';
import { zonesOf } from '../sdb/dnode-marks.ts';
import { done } from './databases.ts';
import { existingDatabasesWarning, withWarning } from './replica-warnings.ts';

const END_POINT_BYTES_MAX = 133;

/**
 * Registers an endpoint and invites it: for one day, the mnode leader gives it the cluster secret
 * on request. The dnode learns its id from the response to its first status report.
 *
 * For a dnode that is being dropped, the statement cancels the drop, and balancing moves vnodes
 * back. For one that lacks the cluster secret, because it lost its disk or its invitation expired,
 * the statement renews the invitation.
 */
export async function createDnode(
  context: Context,
  statement: CreateDnode,
  session: Session,
): Promise<AdminResult> {
  const ownPort = context.dnode.endPoint.split(':').at(-1) ?? '';
  const endPoint = endPointOf(statement.endPoint, ownPort);
  requireSuperRight(context, session);
  const { dnodes, nextDnodeId } = stateOf(context);
  for (const dnode of dnodes.values()) {
    if (dnode.endPoint !== endPoint) continue;
    const now = context.clock.now();
    if (!dnode.isDropping && !context.cluster.admission.renewInvitation(dnode))
      throw refused(ErrorCode.MND_DNODE_ALREADY_EXIST, `${endPoint} is dnode ${dnode.id}`);
    const invited = dnode.hasJoined ? {} : { created: now };
    await commit(context, [
      { kind: 'putDnode', dnode: { ...dnode, isDropping: false, ...invited } },
    ]);
    context.cluster.wake();
    return withWarning(done, existingDatabasesWarning(context));
  }
  if (dnodes.size >= DNODES_MAX)
    throw refused(ErrorCode.COM_OPS_NOT_SUPPORT, `a cluster has at most ${DNODES_MAX} dnodes`);
  for (const dnode of dnodes.values()) requireReachable(dnode, endPoint);
  const created = context.clock.now();
  await commit(context, [
    {
      kind: 'putDnode',
      dnode: { id: nextDnodeId, endPoint, created, role: 0, isDropping: false, hasJoined: false },
    },
  ]);
  return withWarning(done, existingDatabasesWarning(context));
}

/**
 * Throws TSC_INVALID_FQDN if exactly one of the two endpoints is a loopback address, which the
 * other host would resolve to itself. `created` is the new endpoint.
 */
export function requireReachable({ id, endPoint }: DnodeState, created: string): void {
  if (isLoopback(endPoint) === isLoopback(created)) return;
  const [local, remote] = isLoopback(created) ? [created, endPoint] : [endPoint, created];
  const culprit = isLoopback(created) ? 'the new dnode' : `dnode ${id}`;
  throw refused(
    ErrorCode.TSC_INVALID_FQDN,
    `${local} resolves to ${remote} itself on that host: set fqdn in the taos.cfg of ${culprit} to a name that all hosts can resolve, restart it, then create the new dnode`,
  );
}

function isLoopback(endPoint: string): boolean {
  return /^(localhost|127\.[\d.]+):/i.test(endPoint);
}

/**
 * Normalizes an endpoint to `fqdn:port`, using `defaultPort` if it has none. Throws
 * TSC_INVALID_OPERATION if it is invalid.
 */
export function endPointOf(text: string, defaultPort: string): string {
  const parts = splitEndPoint(text.trim().toLowerCase());
  if (parts === undefined) throw invalidOperation("invalid end point, wanted 'fqdn:port'", text);
  const endPoint = `${parts.host}:${parts.port ?? defaultPort}`;
  if (endPoint.length > END_POINT_BYTES_MAX) throw invalidOperation('end point too long', text);
  return endPoint;
}

/**
 * `alter dnode 1 balance "vnode:2-dnode:3"` moves vgroup 2 from dnode 1 to dnode 3. Requires
 * `balance 0`.
 */
export async function balanceManually(
  context: Context,
  source: DnodeState,
  text: string,
): Promise<AdminResult> {
  const match = /^vnode:(\d+)-dnode:(\d+)$/.exec(text.trim());
  if (match === null)
    throw invalidOperation("invalid balance option, wanted 'vnode:2-dnode:2'", text);
  const [vgId, target] = [Number(match[1]), Number(match[2])];
  if (context.config.cluster.balance === 1)
    throw new TaosError(ErrorCode.MND_BALANCE_ENABLED, undefined, {
      detail: 'automatic balancing is on; to move vnodes manually, run alter cluster balance 0',
    });
  const place = findVgroup(stateOf(context), vgId);
  if (place === undefined) throw refused(ErrorCode.MND_VGROUP_NOT_EXIST, `no vgroup ${vgId}`);
  requireDnode(context, String(target));
  const { replicas, move } = place.vgroup;
  if (!replicas.includes(source.id))
    throw refused(ErrorCode.MND_VGROUP_NOT_IN_DNODE, `${vgId} is on ${replicas.join(', ')}`);
  if (replicas.includes(target))
    throw refused(ErrorCode.MND_VGROUP_ALREADY_IN_DNODE, `${vgId} is on ${replicas.join(', ')}`);
  if (!dnodesWithDiskSpace(context.cluster).some(({ id }) => id === target))
    throw refused(
      ErrorCode.MND_DNODE_NOT_FREE,
      `dnode ${target} is offline or drained, takes no vnodes, or has no working disk with free space`,
    );
  const zoneOf = zonesOf(stateOf(context));
  // The planner would move the replica out of that zone again.
  if (spreadGain(zoneOf, replicas, { source: source.id, target }) < 0)
    throw refused(
      ErrorCode.MND_DNODE_NOT_FREE,
      `dnode ${target} is in zone ${zoneOf(target)}, where vgroup ${vgId} has a replica already`,
    );
  if (move !== undefined)
    throw refused(ErrorCode.MND_ACTION_IN_PROGRESS, `vgroup ${vgId} is moving already`);
  const { planner } = context.cluster;
  const layout = planner.layout();
  const bytes = layout.pieceOf(place).copyBytes;
  if (!layout.space.fits(target, bytes, 'required'))
    throw refused(
      ErrorCode.MND_DNODE_NOT_FREE,
      `dnode ${target} has no ${roomText(bytes, 'required')}`,
    );
  const reason = 'alter dnode has ordered it';
  planner.noteBegun(place.db, { vgId, source: source.id, target, bytes, reason });
  const wanted = newMove(place.vgroup, { target, source: source.id });
  await commit(context, [{ kind: 'setMove', db: place.db.name, vgId, move: wanted }]);
  context.cluster.wake();
  return done;
}

function refused(code: number, detail: string): TaosError {
  return new TaosError(code, undefined, { detail });
}

/** Finds a dnode by id or endpoint. Throws MND_DNODE_NOT_EXIST if there is none. */
export function requireDnode(context: Context, idOrEndPoint: string): DnodeState {
  for (const dnode of stateOf(context).dnodes.values()) {
    const names = [String(dnode.id), dnode.endPoint.toLowerCase()];
    if (names.includes(idOrEndPoint.toLowerCase())) return dnode;
  }
  throw noSuchDnode(idOrEndPoint);
}

/** Returns the error for an unknown dnode. */
export function noSuchDnode(name: string): TaosError {
  return refused(ErrorCode.MND_DNODE_NOT_EXIST, `there is no dnode ${name}`);
}
