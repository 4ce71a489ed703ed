/**
 * Per-supertable `keep`, which may be shorter than the database's. Vnodes receive it in their
 * configuration and enforce it.
 */
import { invalidOperation } from '@tdnode/common';
import type { SdbRecord, SupertableKeep } from '@tdnode/contracts';
import { vnodeConfig } from '../cluster/cluster-context.ts';
import type { Context } from '../context.ts';
import type { VgroupCommand } from '../delivery/vnode-commands.ts';
import { supertableKeepsOf, type DbState } from '../sdb/db-state.ts';

/** Throws TSC_INVALID_OPERATION unless `days` is between 1 and the database's `keep`. */
export function checkSupertableKeep({ name, options }: DbState, days: number): void {
  const most = options.keep[2];
  if (days >= 1 && days <= most) return;
  throw invalidOperation(
    'invalid keep of a super table',
    `keep ${days}: must be from 1 to ${most} days, the keep of database ${name}`,
  );
}

/**
 * Returns the record that sets a supertable's retention, and the commands that reconfigure all
 * vnodes.
 */
export function supertableKeep(
  context: Context,
  db: DbState,
  keep: SupertableKeep,
): { readonly record: SdbRecord; readonly commands: readonly VgroupCommand[] } {
  const keeps = [...supertableKeepsOf(db).filter(({ uid }) => uid !== keep.uid), keep];
  return {
    record: { kind: 'setStableKeep', db: db.name, ...keep },
    commands: db.vgroups.map(({ vgId, replicas }) => ({
      kind: 'alter',
      config: vnodeConfig(context, db, vgId, replicas, keeps),
    })),
  };
}
