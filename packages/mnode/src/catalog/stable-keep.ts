/** `keep` of a stable: fewer days than its database keeps rows. Vnodes learn it with their configuration and delete by it. */
import { invalidOperation } from '@tdnode/common';
import type { SdbRecord, StableKeep } from '@tdnode/contracts';
import { vnodeConfig } from '../cluster/cluster-context.ts';
import type { Context } from '../context.ts';
import type { VgroupCommand } from '../delivery/vnode-commands.ts';
import { stableKeepsOf, type DbState } from '../sdb/db-state.ts';

/** Throws 512 for days that are none, or more than the database keeps. */
export function checkStableKeep({ name, options }: DbState, days: number): void {
  const most = options.keep[2];
  if (days >= 1 && days <= most) return;
  throw invalidOperation(
    'invalid keep of a super table',
    `keep ${days}: must be from 1 to ${most} days, the keep of database ${name}`,
  );
}

/** What makes a stable's rows be kept so long: a record, and new configurations for all vnodes. */
export function stableKeep(
  context: Context,
  db: DbState,
  keep: StableKeep,
): { readonly record: SdbRecord; readonly commands: readonly VgroupCommand[] } {
  const keeps = [...stableKeepsOf(db).filter(({ uid }) => uid !== keep.uid), keep];
  return {
    record: { kind: 'setStableKeep', db: db.name, ...keep },
    commands: db.vgroups.map(({ vgId, replicas }) => ({
      kind: 'alter',
      config: vnodeConfig(context, db, vgId, replicas, keeps),
    })),
  };
}
