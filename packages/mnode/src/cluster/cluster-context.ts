/** What the cluster itself works with: the part of `Context` that knows of no statement. */
import type { Clock, Logger, VgId } from '@tdnode/common';
import type { CatalogChange, DnodeCommands, VnodeConfig } from '@tdnode/contracts';
import type { MnodeConfig } from '../config.ts';
import { stableKeepsOf, type DbState } from '../sdb/db-state.ts';
import { feedKeepOf } from '../sdb/feed-state.ts';
import type { Sdb } from '../sdb/sdb.ts';
import type { SecretCourier } from './doorkeeper.ts';
import type { AskWho } from './prober.ts';

/** This host, as the cluster knows it. */
export interface DnodeInfo {
  readonly id: number;
  /** `fqdn:port`. */
  readonly endPoint: string;
  readonly cores: number;
}

/** See the head of this file. */
export interface ClusterContext {
  readonly sdb: Sdb;
  readonly config: MnodeConfig;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly dnode: DnodeInfo;
  /** Tells caches. */
  readonly notify: (change: CatalogChange) => void;
  readonly commands: (dnodeId: number) => DnodeCommands;
  /** Copies a vgroup's retained WAL to its replicas that lack it; resolves with false while there is more to copy. Omitted: none is retained. */
  readonly fillLogs?: (vgId: number) => Promise<boolean>;
  /** Whether replication reaches a dnode now. */
  readonly isConnected: (dnodeId: number) => boolean;
  /** Asks an end point who is there; undefined: nobody can be asked. */
  readonly askWho: AskWho | undefined;
  /** Brings the cluster's secret to other dnodes; undefined: nobody gets in without it. */
  readonly courier: SecretCourier | undefined;
}

/** What a vnode of this vgroup has to know. */
export function vnodeConfig(
  context: Pick<ClusterContext, 'sdb' | 'config'>,
  db: Pick<DbState, 'name' | 'options' | 'stables' | 'feed'>,
  vgId: number,
  replicas: readonly number[],
  stableKeeps = stableKeepsOf(db),
): VnodeConfig {
  const { dnodes } = context.sdb.state;
  const feedKeep = feedKeepOf(db.feed, context.config.feedKeep);
  return {
    ...(stableKeeps.length === 0 ? {} : { stableKeeps }),
    ...(feedKeep === undefined ? {} : { feedKeep }),
    vgId: vgId as VgId,
    db: db.name,
    options: db.options,
    replicas: replicas.map((dnodeId) => ({
      dnodeId,
      endPoint: dnodes.get(dnodeId)?.endPoint ?? '',
    })),
  };
}
