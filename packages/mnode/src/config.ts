/** The parameters that the mnode needs. Cluster settings change while it runs, so keep no copies. */
import type { ObjectStore } from '@tdnode/backup-store';
import { defaultDbOptions, type DbOptions, type RemoteParameter } from '@tdnode/common';
import type { ClusterParameters, FeedKeep } from '@tdnode/contracts';
import type { PlacementConfig } from './allocate/placement.ts';
import { defaultParameters } from './cluster/parameters.ts';

export interface MnodeConfig {
  readonly placement: PlacementConfig;
  /** Defaults for the options that `create database` omits. */
  readonly dbDefaults: DbOptions;
  /** Whether these defaults rise to the safe values where the cluster is large enough. */
  readonly raisesDefaults: { readonly replica: boolean; readonly quorum: boolean };
  /** Whether a statement that sets `wal` and no `fsync` gets the usual `fsync` of that level. */
  readonly fsyncFollowsWal: boolean;
  readonly cluster: ClusterParameters;
  /** taos.cfg `adjustMaster`: whether to spread leaders evenly. */
  readonly adjustMaster: boolean;
  /** taos.cfg `autoSplit`: whether large or busy databases are split by themselves. */
  readonly autoSplit: boolean;
  /** taos.cfg `newUserPrivilege`: what `create user` gives unless it names a privilege. */
  readonly newUserPrivilege: 'write' | 'read' | 'none';
  /** taos.cfg `repairDelay`: how long a dnode is offline before it is replaced; 0 means never. */
  readonly repairDelayMs: number;
  /** taos.cfg `dropGrace`: how long a drop can be undone; 0 makes drops irreversible. */
  readonly dropGraceMs: number;
  /**
   * taos.cfg `splitGrace`: how long running queries can read what a split or a move has taken away.
   */
  readonly splitGraceMs: number;
  /** taos.cfg `feedKeep` and `feedMaxSize`. */
  readonly feedKeep: FeedKeep;
  /** The current names of the alert targets, brokers or pipe targets. */
  readonly remoteNames: (parameter: RemoteParameter) => readonly string[];
  readonly backup: BackupConfig;
  /** Root's password in a cluster that this mnode creates. */
  readonly firstPassword?: string;
  /** taos.cfg `maxFeatureLevel`. If omitted, a new cluster begins at `OLDEST_LEVEL`. */
  readonly maxFeatureLevel?: number;
  /** This build's version, in the format that dnodes report. */
  readonly version: string;
}

/** The `backup…` parameters of taos.cfg. For each number, 0 turns the limit or feature off. */
export interface BackupConfig {
  /** Resolves with undefined if no target is set. */
  readonly openTarget: () => Promise<ObjectStore | undefined>;
  readonly bytesPerSecond: number;
  readonly intervalMs: number;
  readonly keepMs: number;
  readonly walIntervalMs: number;
}

/** For an mnode without a taos.cfg. Its databases have the replicas that their statements name. */
export const defaultMnodeConfig: MnodeConfig = {
  placement: {
    maxVgroupsPerDb: 0,
    minTablesPerVnode: 1000,
    tableIncStepPerVnode: 1000,
    maxTablesPerVnode: 1_000_000,
  },
  dbDefaults: defaultDbOptions(),
  raisesDefaults: { replica: false, quorum: false },
  fsyncFollowsWal: true,
  cluster: defaultParameters,
  adjustMaster: true,
  autoSplit: true,
  newUserPrivilege: 'write',
  repairDelayMs: 600_000,
  dropGraceMs: 0,
  splitGraceMs: 600_000,
  feedKeep: { ms: 86_400_000, bytes: 1024 ** 3 },
  remoteNames: () => [],
  backup: {
    openTarget: () => Promise.resolve(undefined),
    bytesPerSecond: 0,
    intervalMs: 0,
    keepMs: 0,
    walIntervalMs: 0,
  },
  version: '2.1.2.0',
};
