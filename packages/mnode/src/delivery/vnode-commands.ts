/**
 * Commands that create, reconfigure and drop vnodes, sent once their record is committed. A dnode
 * that misses one receives it in the response to its next status report
 * (cluster/status-response.ts).
 */
import type { VgId } from '@tdnode/common';
import type { DnodeCommands, VnodeConfig } from '@tdnode/contracts';

/** A command for all replicas of a vgroup. */
export type VgroupCommand =
  | { readonly kind: 'create'; readonly config: VnodeConfig }
  | { readonly kind: 'alter'; readonly config: VnodeConfig }
  | { readonly kind: 'drop'; readonly vgId: number; readonly dnodeIds: readonly number[] };

/** How dnodes are reached. */
export interface CommandRoutes {
  readonly commands: (dnodeId: number) => DnodeCommands;
  isOnline(dnodeId: number): boolean;
}

/**
 * Sends a command to the online dnodes. Rejects if some fail and too few accepted it: a majority
 * for `create`, otherwise one. Offline dnodes alone cause no rejection.
 */
export async function sendCommand(routes: CommandRoutes, command: VgroupCommand): Promise<void> {
  const { commands } = routes;
  const ids =
    command.kind === 'drop'
      ? command.dnodeIds
      : command.config.replicas.map(({ dnodeId }) => dnodeId);
  const send = (id: number): Promise<void> => {
    if (command.kind === 'drop') return commands(id).dropVnode({ vgId: command.vgId as VgId });
    if (command.kind === 'alter') return commands(id).alterVnode(command.config);
    return commands(id).createVnode({ config: command.config, life: 0 });
  };
  const results = await Promise.allSettled(ids.filter((id) => routes.isOnline(id)).map(send));
  const failures = results.filter((result) => result.status === 'rejected');
  const enough = command.kind === 'create' ? Math.floor(ids.length / 2) + 1 : 1;
  if (failures.length > 0 && results.length - failures.length < enough) throw failures[0]!.reason;
}
