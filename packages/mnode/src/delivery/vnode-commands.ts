/**
 * Commands that create, reconfigure and drop vnodes, sent when their record is agreed upon. A dnode that misses one gets it with
 * the answer to its next report (cluster/answer.ts).
 */
import { ErrorCode, TaosError, type VgId } from '@tdnode/common';
import type { DnodeCommands, VnodeConfig, VnodeService } from '@tdnode/rpc';

/** A command for all replicas of a vgroup. */
export type VgroupCommand =
  | { readonly kind: 'create'; readonly config: VnodeConfig }
  | { readonly kind: 'alter'; readonly config: VnodeConfig }
  | { readonly kind: 'drop'; readonly vgId: number; readonly dnodeIds: readonly number[] };

/** How dnodes are reached. */
export interface CommandRoutes {
  readonly commands: DnodeCommands;
  isOnline(dnodeId: number): boolean;
}

/** Sends a command to the dnodes that are online. Rejects when too few took it: a new vgroup needs a majority, the others one. */
export async function sendCommand(routes: CommandRoutes, command: VgroupCommand): Promise<void> {
  const { commands } = routes;
  const ids =
    command.kind === 'drop'
      ? command.dnodeIds
      : command.config.replicas.map(({ dnodeId }) => dnodeId);
  const send = (id: number): Promise<void> => {
    if (command.kind === 'drop') return commands.dropVnode(id, command.vgId as VgId);
    if (command.kind === 'alter') return commands.alterVnode(id, command.config);
    return commands.createVnode(id, command.config, 0);
  };
  const answers = await Promise.allSettled(ids.filter((id) => routes.isOnline(id)).map(send));
  const failures = answers.filter((answer) => answer.status === 'rejected');
  const enough = command.kind === 'create' ? Math.floor(ids.length / 2) + 1 : 1;
  if (failures.length > 0 && answers.length - failures.length < enough) throw failures[0]!.reason;
}

/** Whether this host has the vnode; other failures than "no such vgroup" are thrown. */
export async function vnodeExists(vnodes: VnodeService, vgId: number): Promise<boolean> {
  try {
    await vnodes.stats(vgId as VgId);
    return true;
  } catch (error) {
    if (isUnknownVgroup(error)) return false;
    throw error;
  }
}

/** Drops a vnode; one that is gone already is no error. */
export async function dropVnode(vnodes: VnodeService, vgId: number): Promise<void> {
  try {
    await vnodes.drop(vgId as VgId);
  } catch (error) {
    if (!isUnknownVgroup(error)) throw error;
  }
}

function isUnknownVgroup(error: unknown): boolean {
  return error instanceof TaosError && error.code === ErrorCode.VND_INVALID_VGROUP_ID;
}
