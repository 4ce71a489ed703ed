/** The public API of the mnode. DESIGN.md describes when the dnode makes each call. */
import type { Clock, FileSystem, Logger, ResourcePool } from '@tdnode/common';
import type {
  CacheService,
  DnodeCommands,
  DnodeOperations,
  ImageService,
  JoinCaller,
  JoinResponse,
  MemberChange,
  MnodeService,
  ReadChange,
  StatusReport,
  StatusResponse,
  StreamDefinition,
  StreamProgress,
  TransferDefinition,
  TransferProgress,
  VnodeReport,
  VnodeService,
} from '@tdnode/contracts';
import type { Predecessor } from '@tdnode/sync';
import type { VerifiedCredentials } from '@tdnode/rpc';
import type { AlertStore } from './alerts/alert-store.ts';
import type { DnodeInfo } from './cluster/cluster-context.ts';
import type { SecretCourier } from './cluster/admission.ts';
import type { InflowView } from './inflows/inflow-views.ts';
import type { DatabaseRisk } from './risks/risk.ts';
import type { ClusterHealth } from './cluster/health.ts';
import type { Ping } from './cluster/prober.ts';
import type { LocalRuns } from './cluster/assigned-work.ts';
import type { MnodeConfig } from './config.ts';
import type { BackupAge, OpenJobs } from './job-service.ts';
import type { EarlyCheckpoint } from './sdb/early-checkpoint.ts';
import type { LoneCluster } from './sdb/lone-cluster.ts';
import type { MnodeReplication } from './sdb/replication.ts';
import type { SettingsHost } from './settings/settings-host.ts';

/** The dependencies and settings of an mnode. */
export interface MnodeOptions {
  readonly fs: FileSystem;
  /** The mnode's own folder, `dataDir/mnode`. */
  readonly dir: string;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Access to the vnodes, which must already be open. */
  readonly vnodes: VnodeService;
  /**
   * The feature level at which `vnodes` makes its calls, which may lag behind the cluster's by a
   * status report. Default: the cluster's.
   */
  readonly callLevel?: () => number;
  readonly config: MnodeConfig;
  /** If omitted, no settings are stored, and `config` never changes. */
  readonly settingsHost?: SettingsHost | undefined;
  readonly dnode: DnodeInfo;
  /** Whether the dnode already has a cluster, so that missing metadata must not found another. */
  readonly isMember?: boolean;
  /** What `show variables` prints. */
  readonly variables: () => readonly (readonly [name: string, value: string])[];
  /** How each dnode is reached, this one included. */
  readonly commands: (dnodeId: number) => DnodeCommands;
  readonly images: (dnodeId: number) => ImageService;
  readonly openJobs: OpenJobs;
  /** Pays for the memory of jobs. Default: unlimited. */
  readonly pool?: ResourcePool | undefined;
  /** Since when (ms) the configured `tarbitrator` has been connected, or undefined if it is not. */
  readonly arbitratorSince?: () => number | undefined;
  /**
   * How `show connections`, `show queries`, `kill` and `alter dnode` reach dnodes. If omitted, the
   * lists are empty.
   */
  readonly operations?: (dnodeId: number) => DnodeOperations;
  /** How a rename reaches the catalog caches of other dnodes. If omitted, they have none. */
  readonly caches?: (dnodeId: number) => CacheService;
  /** Whether replication has a connection to a dnode. Defaults to always true. */
  readonly isConnected?: (dnodeId: number) => boolean;
  /** Asks the endpoint of a silent dnode for its identity. If omitted, dnodes are not probed. */
  readonly ping?: Ping;
  /**
   * Delivers the cluster secret to a newly created dnode. If omitted, only dnodes that have the
   * secret can join.
   */
  readonly courier?: SecretCourier;
  /** The progress that `show streams` prints. If omitted, queries appear as never run. */
  readonly streamRuns?: LocalRuns<StreamProgress> | undefined;
  /** Like `streamRuns`, for sources and pipes. */
  readonly transferRuns?: LocalRuns<TransferProgress> | undefined;
  /**
   * The dnode's cache of verified credentials, shared by all mnodes that it uses. Defaults to a
   * private cache.
   */
  readonly verified?: VerifiedCredentials;
  /** The checkpoint, if it has already been read. */
  readonly early?: EarlyCheckpoint | undefined;
  /** The transport between mnodes. If omitted, this mnode is permanently the only one. */
  readonly replication?: MnodeReplication;
}

/** The metadata service, plus the calls with which its dnode drives it. */
export interface Mnode extends MnodeService {
  readonly clusterId: string;
  /**
   * Returns the dnodes of a vgroup's replicas, the likely leader first, or undefined for an unknown
   * vgroup.
   */
  replicasOf(vgId: number): readonly number[] | undefined;
  /**
   * Whether the vgroup's database keeps the first of several rows with the same timestamp
   * (`update 0`).
   */
  keepsFirst(vgId: number): boolean;
  /**
   * Whether this mnode is the leader. Only the leader serves; the others throw RedirectError, or
   * MND_NOT_READY while there is no leader.
   */
  readonly isLeader: boolean;
  /** Set when this mnode's disk has failed. It must then be closed and reopened. */
  readonly failure: unknown;
  /** After a `failure`, false until the disk works again. */
  readonly mayReopen: boolean;
  /**
   * Set along with `failure` when the other mnodes have continued without this replica. This mnode
   * must then not be reopened.
   */
  readonly isSuperseded: boolean;
  /**
   * Returns the continuous queries that this dnode runs. Leader only: other dnodes get theirs in
   * status responses.
   */
  streams(): readonly StreamDefinition[];
  /** Like `streams`, for sources and pipes. */
  transfers(): readonly TransferDefinition[];
  /**
   * The alert rules and their state; undefined unless this mnode is the leader. Each leadership
   * term has its own store.
   */
  readonly alerts: AlertStore | undefined;
  /** Empty unless this mnode is the leader. */
  inflows(): readonly InflowView[];
  /** How old the backups of this cluster are; empty unless this mnode is the leader. */
  backupAges(): readonly BackupAge[];
  /** The rows of `show cluster risks`; empty unless this mnode is the leader. */
  risks(): readonly DatabaseRisk[];
  /** Undefined unless this mnode is the leader and has had time to receive all reports. */
  health(): ClusterHealth | undefined;
  /** Undefined if the cluster has other dnodes. Leader only. */
  lone(): LoneCluster | undefined;
  /** Throws RedirectError or MND_NOT_READY unless this mnode is the leader. */
  requireLeader(): void;
  /** Handles a frame from another mnode, and may keep a reference to it. Never throws. */
  receiveFrame(frame: Uint8Array<ArrayBuffer>): void;
  /** Call every `MNODE_TICK_MS`. Never throws or blocks. */
  tickReplica(): void;
  /** Called when the connection to another dnode's mnode breaks. */
  peerLost(dnodeId: number): void;
  /**
   * Called when the last connection to a dnode closes. Its mnode and vnodes count as offline until
   * it reports again.
   */
  dnodeLost(dnodeId: number): void;
  /** Whether this mnode leads, and no other can have been elected without its knowledge. */
  readonly hasLease: boolean;
  /**
   * Resolves once it is known that no other leader existed at the time of the call. Rejects like
   * `requireLeader`.
   */
  awaitLease(): Promise<void>;
  /** For how much longer `hasLease` is sure to hold; Infinity if no other mnode can be elected. */
  readonly leaseMs: number;
  /** The last leader before this one, if its lease is known to have ended. */
  readonly predecessor: Predecessor | undefined;
  /** The ids of the other dnodes that have joined. */
  otherDnodes(): number[];
  /** See `CatalogFreshness`. */
  isLagging(db: string): boolean;
  laggingDatabases(): string[];
  /** Like `onChange`, but is called once per batch, with the changes that only selects need. */
  onOutdated(listener: (changes: readonly ReadChange[]) => void): () => void;
  /** See `CacheLeases.grant`. */
  grantLease(dnodeId: number | undefined): number;
  /** Returns this dnode's report for vgId 1. */
  report(): VnodeReport;
  /** `DnodeCommands.changeMembers` of vgId 1. */
  changeMembers(change: MemberChange): Promise<void>;
  /**
   * Transfers leadership to another mnode before a planned shutdown. Resolves when that has
   * happened or is not possible.
   */
  handOver(): Promise<void>;
  /** Handles a dnode's status report. Leader only. */
  onStatus(report: StatusReport): Promise<StatusResponse>;
  /** Handles a join request from a dnode that lacks the cluster secret. Leader only. */
  onJoinRequest(request: JoinCaller): JoinResponse;
  /**
   * Advances moves, drops, mnode membership and leader balancing. Call about every 100 ms; it has
   * no effect unless this mnode is the leader. Never rejects, and overlapping calls start no second
   * pass.
   */
  tick(): Promise<void>;
  /**
   * Waits for running deliveries, writes a checkpoint if this is the only mnode, and closes the
   * WAL.
   */
  close(): Promise<void>;
}
