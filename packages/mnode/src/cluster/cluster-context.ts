import type { Clock, Logger, VgId } from '@tdnode/common';
import type { DnodeCommands, ImageService, TransferProgress, VnodeConfig } from '@tdnode/contracts';
import type { MnodeConfig } from '../config.ts';
import { supertableKeepsOf, type DbState } from '../sdb/db-state.ts';
import { feedKeepOf } from '../sdb/feed-state.ts';
import type { Sdb } from '../sdb/sdb.ts';
import { isInGrace, sizeShareOf } from '../sdb/size-limit.ts';
import type { SettingsHost } from '../settings/settings-host.ts';
import type { SecretCourier } from './admission.ts';
import type { LocalRuns } from './assigned-work.ts';
import type { Ping } from './prober.ts';

/** The identity of the local dnode. */
export interface DnodeInfo {
  readonly id: number;
  /** `fqdn:port`. */
  readonly endPoint: string;
  readonly cores: number;
}

/**
 * The dependencies of cluster management: the part of `Context` that is not specific to statements.
 */
export interface ClusterContext {
  readonly sdb: Sdb;
  readonly config: MnodeConfig;
  readonly settingsHost?: SettingsHost | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly dnode: DnodeInfo;
  readonly transferRuns: LocalRuns<TransferProgress>;
  readonly commands: (dnodeId: number) => DnodeCommands;
  readonly images: (dnodeId: number) => ImageService;
  /**
   * Copies a vgroup's retained WAL to its replicas that lack it; resolves with false while there is
   * more to copy. If omitted, no WAL is copied.
   */
  readonly copyRetainedWal?: (vgId: number) => Promise<boolean>;
  /** Whether a job, such as a backup, is waiting or running on a database. */
  readonly hasJob?: (db: string) => boolean;
  /** Whether replication currently has a connection to a dnode. */
  readonly isConnected: (dnodeId: number) => boolean;
  /** Asks an endpoint for its identity. Undefined disables probing. */
  readonly ping: Ping | undefined;
  /**
   * Delivers the cluster secret to other dnodes. If undefined, only dnodes that already have the
   * secret can join.
   */
  readonly courier: SecretCourier | undefined;
}

/** Builds the configuration for a vgroup's vnodes. */
export function vnodeConfig(
  context: Pick<ClusterContext, 'sdb' | 'config'>,
  db: Pick<DbState, 'name' | 'options' | 'supertables' | 'droppedRollups' | 'feed'> &
    Partial<Pick<DbState, 'vgroups' | 'sizeCut'>>,
  vgId: number,
  replicas: readonly number[],
  supertableKeeps = supertableKeepsOf(db),
): VnodeConfig {
  const { dnodes } = context.sdb.state;
  // During its grace period a limit has no effect on the vnodes, so the feed keeps its WAL too.
  const sizeShare = isInGrace(db) ? undefined : sizeShareOf(db);
  const feedKeep = feedKeepOf(db.feed, context.config.feedKeep, sizeShare);
  return {
    ...(supertableKeeps.length === 0 ? {} : { stableKeeps: supertableKeeps }),
    ...(feedKeep === undefined ? {} : { feedKeep }),
    vgId: vgId as VgId,
    db: db.name,
    options: sizeShare === undefined ? db.options : { ...db.options, sizeShare },
    replicas: replicas.map((dnodeId) => ({
      dnodeId,
      endPoint: dnodes.get(dnodeId)?.endPoint ?? '',
    })),
  };
}
