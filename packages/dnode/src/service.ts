import { LeaderFinder, MnodeClient, type LeaderFinderOptions } from '@tdnode/client';
import {
  errorMessageOf,
  freeMinimumOf,
  systemRandom,
  type Clock,
  type Config,
  type DiskHealth,
  type FileLister,
  type FileSystem,
  type LoadedConfig,
  type Logger,
  type MemoryLedger,
  type ReloadableRemotes,
  type ResourcePool,
} from '@tdnode/common';
import {
  RedirectError,
  cacheCalls,
  clientOf,
  commandCalls,
  imageCalls,
  operationCalls,
  ping,
  remoteVnodes,
  versionWithLevel,
  type CallTable,
  type DnodeCommands,
  type DnodeOperations,
  type DnodeRole,
  type FitnessReport,
  type ImageService,
  type MnodeService,
  type Service,
  type StreamDefinition,
  type StreamProgress,
  type TransferDefinition,
  type TransferProgress,
  type VnodeService,
} from '@tdnode/contracts';
import {
  EarlyCheckpoint,
  MNODE_VGID,
  hasMnodeFiles,
  type AlertStore,
  type BackupAge,
  type InflowView,
  type ClusterHealth,
  type DatabaseRisk,
} from '@tdnode/mnode';
import { VerifiedCredentials, type TlsOptions, type Route } from '@tdnode/rpc';
import {
  CLUSTER_STATE_BYTES,
  ClusterStateCell,
  type EngineClient,
  type EnginesOptions,
} from '@tdnode/vnode';
import { Absences } from './routing/absences.ts';
import { ClusterMap } from './state/cluster-map.ts';
import { ClusterRpc } from './network/cluster-rpc.ts';
import { ClusterSettings } from './state/cluster-settings.ts';
import type { DnodeHealth } from './health/dnode-health.ts';
import { FeatureLevel } from './state/feature-level.ts';
import { ForeignContacts } from './membership/foreign-contacts.ts';
import { LoadMeter } from './health/host-load.ts';
import { IdentityFiles, type DnodeIdentity } from './state/identity.ts';
import { Membership } from './membership/membership.ts';
import { mnodeFolder } from './state/mnode-config.ts';
import { MnodeHost } from './mnode/mnode-host.ts';
import { MnodeRouter } from './mnode/mnode-router.ts';
import { endPointOf } from './state/own-end-point.ts';
import { checkReadiness, type ReadinessCheck } from './health/readiness.ts';
import { mnodeRemedy } from './mnode/mnode-remedy.ts';
import { TransportCounts } from './forwarding/transport-counts.ts';
import { ReplicationNetwork } from './network/replication-network.ts';
import type { SqlBackend } from './serve/serve-sql.ts';
import { StallMeter } from './health/stall-meter.ts';
import { LastClusterFile } from './startup/last-cluster.ts';
import { Neighbours } from './startup/neighbours.ts';
import { planStart } from './startup/plan-start.ts';
import type { StartContext, StartPlan } from './startup/start-context.ts';
import { VnodeExecutor, type VnodeState } from './vnodes/vnode-executor.ts';
import { VnodeRouter } from './routing/vnode-router.ts';
import type { ClusterView } from './workers/protocol.ts';
import { WorkerAccess } from './workers/worker-access.ts';
import { DiskAccounts } from './space/disk-accounts.ts';

const MIB = 1024 ** 2;

export interface DnodeOptions extends Pick<StartContext, 'isFqdnLocal' | 'isNewCluster'> {
  readonly config: Config;
  /** The parameters that taos.cfg sets. */
  readonly fileParameters: LoadedConfig['set'];
  /** If omitted, those of `config`. */
  readonly remotes?: ReloadableRemotes;
  /** Directories for vnodes in addition to `config.dataDir`. */
  readonly secondaryDirs: readonly string[];
  /** The state of each data directory's disk, the primary one first. */
  readonly disks: readonly DiskHealth[];
  /** Called when this dnode gets its identity, before it creates any vnode. */
  readonly onJoined: (identity: DnodeIdentity) => void;
  readonly fs: FileSystem;
  readonly lister: FileLister;
  /** The size of the queries' temporary files in `config.dataDir`. */
  readonly temporaryBytes: () => number;
  /** Where the file system of `config.dataDir` is mounted. */
  readonly mountPoint: string;
  readonly startEngines: (options: EnginesOptions) => Promise<EngineClient>;
  /** See `Route`. If omitted, endpoints are dialled as they are. */
  readonly route?: Route | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly tls: TlsOptions | undefined;
  /** Cores that this process may use. */
  readonly cores: number;
  /** The rows of `show variables`, given the cluster's settings. */
  readonly variables: (
    settings: Partial<Config>,
  ) => readonly (readonly [name: string, value: string])[];
  /** `show queries`, `kill` and `alter dnode` for this dnode. */
  readonly operations: DnodeOperations;
  /** Progress of the continuous queries that run here, by uid. */
  readonly streamRuns?: ReadonlyMap<number, StreamProgress>;
  /** Likewise for sources and pipes. */
  readonly transferRuns?: ReadonlyMap<number, TransferProgress>;
  /**
   * Called when this dnode was dropped from its cluster, or is too new for it. The process must exit
   * and not be restarted.
   */
  readonly onDropped?: (message: string) => void;
  /**
   * Called when a component has died and cannot be restarted. The process must exit and be
   * restarted.
   */
  readonly onLost?: (error: Error) => void;
  /** What the accounts of reads draw on. If omitted, only each fragment's own budget applies. */
  readonly pool?: ResourcePool;
  /** The engines' share of the memory limit. One engine is started per row of the ledger. */
  readonly ledger: MemoryLedger;
  /** The limit of the whole process. */
  readonly memoryLimitBytes: number;
}

/** What `Dnode.open` prepares for the constructor. */
interface OpenedParts {
  readonly files: IdentityFiles;
  readonly identity: DnodeIdentity | undefined;
  readonly map: ClusterMap;
  readonly engines: EngineClient;
  readonly clusterState: Int32Array<SharedArrayBuffer>;
  readonly early: EarlyCheckpoint;
  readonly features: FeatureLevel;
  readonly settings: ClusterSettings;
  readonly plan: StartPlan;
  readonly lastCluster: LastClusterFile;
  readonly accounts: DiskAccounts;
}

/** Every cluster has this user, so `ready` looks it up to test the metadata service. */
const ROOT = 'root';

/** The id of the dnode that creates a cluster. */
const FIRST_DNODE_ID = 1;

/** How long a command waits for the status report that announces its effect. */
const REPORT_WAIT_MS = 1_000;

/** How long one status report searches for the mnode leader; the next report searches again. */
const SEARCH_MS = 500;

/**
 * One cluster node: its engine threads and vnodes, its mnode if it has one, its membership, and the
 * routing to other dnodes.
 *
 * Startup is bottom-up: the vnodes, the mnode (which resends changes that vnodes have missed), the
 * RPC port, and then status reports. Shutdown first transfers leaderships and stops the engines
 * last. `planStart` decides whether the dnode founds a cluster, joins one, or waits.
 */
export class Dnode {
  readonly #options: DnodeOptions;
  readonly #engines: EngineClient;
  readonly #rpc: ClusterRpc;
  readonly #map: ClusterMap;
  readonly #executor: VnodeExecutor;
  readonly #membership: Membership;
  readonly #mnodes: MnodeRouter;
  readonly #vnodes: VnodeRouter;
  readonly #replication: ReplicationNetwork;
  readonly #host: MnodeHost;
  readonly #plan: StartPlan;
  readonly #lastCluster: LastClusterFile;
  readonly #accounts: DiskAccounts;
  readonly #foreign: ForeignContacts;
  readonly #stalls: StallMeter;
  /**
   * Verified client passwords. The cache is shared by the local mnode and the remote client, so it
   * survives leader changes.
   */
  readonly #verified = new VerifiedCredentials();
  /** Shared with the engines; see `ClusterStateCell`. */
  readonly #clusterState: Int32Array<SharedArrayBuffer>;

  /** Opens everything under `dataDir`; throws TaosError or CorruptionError when metadata cannot be read. */
  static async open(options: DnodeOptions): Promise<Dnode> {
    const { config, fs, logger, ledger, onLost, pool } = options;
    const lastCluster = new LastClusterFile(config, fs, logger, options.mountPoint);
    const plan = await planStart({ ...options, lastCluster, neighbours: new Neighbours(options) });
    const files = new IdentityFiles(fs, config.dataDir, logger);
    const identity = files.readIdentity();
    const map = new ClusterMap(files);
    const clusterState = new Int32Array(new SharedArrayBuffer(CLUSTER_STATE_BYTES));
    const settings = new ClusterSettings(
      { config, set: options.fileParameters },
      files,
      logger,
      options.remotes,
    );
    settings.follow(({ backupWal, backupWalMaxSize, dropGrace, arbitrator }) => {
      Atomics.store(clusterState, ClusterStateCell.archiveMiB, backupWal * backupWalMaxSize);
      Atomics.store(clusterState, ClusterStateCell.dropGraceSeconds, dropGrace);
      Atomics.store(clusterState, ClusterStateCell.hasArbitrator, arbitrator === '' ? 0 : 1);
    });
    const features = new FeatureLevel(files, logger);
    const accounts = new DiskAccounts({
      ...options,
      minimum: freeMinimumOf(config, 'minimalDataDirGB'),
    });
    const starting = options.startEngines({
      dataDir: config.dataDir,
      secondaryDirs: options.secondaryDirs,
      disks: options.disks,
      engines: ledger.engines,
      ledger,
      keepDropped: config.vnodeBak === 1,
      scrubRate: config.scrubRate * MIB,
      clusterState: clusterState.buffer,
      featureLevel: features.shared,
      logger,
      electionTimeoutMs: config.electionTimeout,
      ...(identity === undefined ? {} : { dnodeId: identity.dnodeId }),
      ...(onLost === undefined ? {} : { onLost }),
      ...(pool === undefined ? {} : { pool }),
    });
    const early = new EarlyCheckpoint(fs, mnodeFolder(config)); // reads the mnode's checkpoint while the vnodes open
    const engines = await starting;
    for (const vnode of engines.opened) {
      if (vnode.error !== undefined) {
        const { code, text, detail } = vnode.error;
        logger.error('DND', `vnode ${vnode.vgId} is out of service: ${detail ?? text} (${code})`);
      }
    }
    const dnode = new Dnode(options, {
      files,
      identity,
      map,
      engines,
      clusterState,
      early,
      features,
      settings,
      plan,
      lastCluster,
      accounts,
    });
    if (plan.isFounder || hasMnodeFiles(fs, mnodeFolder(config))) await dnode.#openMnode();
    dnode.#rememberCluster();
    map.onChange(() => dnode.#rememberCluster());
    early.take(); // discard the checkpoint if unused: it would become stale
    return dnode;
  }

  private constructor(options: DnodeOptions, parts: OpenedParts) {
    const { clock } = options;
    const { files, identity, map, engines } = parts;
    this.#options = options;
    this.#plan = parts.plan;
    this.#accounts = parts.accounts;
    this.#lastCluster = parts.lastCluster;
    this.#foreign = new ForeignContacts({
      ...options,
      clusterId: () => this.#membership.clusterId,
      lone: () => this.#mnodes.local?.lone(),
    });
    this.#stalls = new StallMeter(clock);
    this.settings = parts.settings;
    this.features = parts.features;
    this.#clusterState = parts.clusterState;
    this.#engines = engines;
    this.#map = map;
    this.#executor = new VnodeExecutor(engines, {
      ...options,
      onChange: () => this.workers.publish(),
    });
    this.#rpc = this.#newRpc(identity !== undefined);
    this.#mnodes = new MnodeRouter({
      remote: this.#remoteMnode(),
      clock,
      cachesOf: (dnodeId) => clientOf(cacheCalls, this.#rpc.client, () => map.endPointOf(dnodeId)),
      notReady: () => this.#membership.notReady(),
      claim: () => this.#foreign.claim,
    });
    const absences = this.#newAbsences();
    this.#vnodes = this.#newVnodeRouter(absences);
    this.#membership = this.#newMembership(files, identity);
    engines.onRole(() => this.#membership.announce());
    this.#host = this.#newHost(parts.early);
    this.#replication = this.#newReplication(files);
    this.workers = new WorkerAccess({
      engines,
      network: this.#replication,
      router: this.#vnodes,
      absences,
      view: () => this.#view(),
    });
    map.onChange(() => this.workers.publish());
    this.settings.follow(() => this.workers.publish());
  }

  readonly settings: ClusterSettings;

  /** The cluster's feature level. */
  readonly features: FeatureLevel;

  /** How the HTTP workers reach the vnodes. */
  readonly workers: WorkerAccess;
  readonly transports = new TransportCounts();

  /** Every vnode of the cluster. */
  get vnodes(): VnodeService {
    return this.#vnodes.vnodes;
  }

  /** The cluster's metadata. */
  get mnode(): MnodeService & Pick<MnodeRouter, 'trackDelivery' | 'grantLease' | 'freshness'> {
    return this.#mnodes;
  }

  /**
   * The continuous queries assigned to this dnode. Undefined while the cluster considers it offline
   * and runs them elsewhere.
   */
  get streams(): readonly StreamDefinition[] | undefined {
    return this.#mnodes.local?.streams() ?? this.#membership.streams;
  }

  /** Like `streams`, for sources and pipes. */
  get transfers(): readonly TransferDefinition[] | undefined {
    return this.#mnodes.local?.transfers() ?? this.#membership.transfers;
  }

  /** This dnode's id; 0 before it has joined a cluster. */
  get dnodeId(): number {
    return this.#membership.dnodeId;
  }

  /**
   * Resolves when all components of this dnode, and `others`, have responded. Rejects with the
   * first failure, or with an error that names the components that did not respond in time.
   */
  async ready(others: readonly ReadinessCheck[] = []): Promise<void> {
    // The response needs no login, so it names no folder.
    for (const { state } of this.#options.disks)
      if (state !== 'ok') throw new Error(`the state of a data disk is "${state}", see the log`);
    const conflict = this.#plan.conflict ?? this.#foreign.claim;
    // A conflict ends when the other host joins this cluster instead.
    if (conflict !== undefined && this.#mnodes.local?.lone() !== undefined)
      throw new Error(conflict);
    const { unreadiness } = this.#membership;
    if (unreadiness !== undefined) throw new Error(unreadiness);
    const engines = Array.from({ length: this.#engines.size }, (_, i) => ({
      name: `engine ${i}`,
      probe: () => this.#engines.ping(i),
    }));
    const replication = async (): Promise<void> => this.#replication.requireOpen();
    return checkReadiness([
      ...engines,
      {
        name: 'the mnode',
        probe: async () => {
          await this.#mnodes.user(ROOT);
        },
      },
      { name: 'replication', probe: replication },
      ...others,
    ]);
  }

  /** Returns the statistics of the local vnodes. */
  vnodeStats(): Promise<VnodeState[]> {
    return this.#executor.stats();
  }

  health(): DnodeHealth {
    const peers = this.#map.dnodes.filter(({ dnodeId }) => dnodeId !== this.dnodeId);
    return {
      isOnline: this.#membership.isOnline,
      mnodeRole: this.#host.reports()[0]?.role,
      disks: this.#accounts.disks,
      peers: peers.map((peer) => ({
        ...peer,
        isReachable: this.#replication.connectionTo(peer.dnodeId) !== undefined,
      })),
    };
  }

  /** Undefined unless the mnode leader is here. */
  clusterHealth(): ClusterHealth | undefined {
    return this.#mnodes.local?.health();
  }

  /** The number of corrupt files of the local mnode; 0 if there is none. */
  get mnodeDamagedFiles(): number {
    return this.#host.damagedFiles;
  }

  /** Empty unless the mnode leader is here. */
  get inflows(): readonly InflowView[] {
    return this.#mnodes.local?.inflows() ?? [];
  }

  /** Empty unless the mnode leader is here. */
  get backupAges(): readonly BackupAge[] {
    return this.#mnodes.local?.backupAges() ?? [];
  }

  /** Empty unless the mnode leader is here. */
  get risks(): readonly DatabaseRisk[] {
    return this.#mnodes.local?.risks() ?? [];
  }

  /** Undefined unless the mnode leader is here. */
  get alerts(): AlertStore | undefined {
    return this.#mnodes.local?.alerts;
  }

  /** The `fqdn:port` of every dnode. */
  get endPoints(): readonly string[] {
    return this.#map.dnodes.map(({ endPoint }) => endPoint);
  }

  /**
   * Starts serving other dnodes and SQL clients, and starts status reports. Rejects if the port is
   * in use.
   */
  async join(sql: SqlBackend): Promise<void> {
    const { config, logger } = this.#options;
    await this.#rpc.open({
      vnodes: this.#engines.vnodes,
      mnodes: this.#mnodes,
      commands: this.#commands(),
      images: this.#images(),
      operations: this.#options.operations,
      sql,
      onReport: (report) => this.#membership.noteReport(report),
      onGreeting: (caller) => this.#foreign.note(caller),
      requireLeader: () => this.#requireLeader(),
      updateClusterMap: (dnodes, mnodes) => this.#map.update(dnodes, mnodes),
    });
    logger.info('DND', `RPC server listening on port ${config.serverPort}`);
    this.settings.follow(() => this.#replication.updatePeers());
    this.#membership.start();
  }

  /**
   * Transfers leaderships, flushes all data and stops the engines. The services must not be called
   * afterwards.
   */
  async close(): Promise<void> {
    this.#membership.stopAnnouncing();
    await Promise.all([this.#engines.handOver(), this.#host.handOver()]);
    this.#mnodes.close();
    this.#vnodes.close();
    await this.#rpc.close();
    await this.#membership.close();
    this.#stalls.close();
    try {
      await this.#host.close();
    } finally {
      await this.#rpc.closeClient();
      await this.#replication.close();
      await this.#engines.close();
    }
  }

  /**
   * Saves the time at which a dnode became unreachable. It only helps an operator to decide on a
   * takeover, so a failure to save it is just logged.
   */
  #saveLostAt(files: IdentityFiles, dnodeId: number): void {
    const { clock, logger } = this.#options;
    try {
      files.writeLostAt(dnodeId, clock.now());
    } catch (error) {
      logger.warn(
        'DND',
        `could not record when dnode ${dnodeId} went offline: ${errorMessageOf(error)}`,
      );
    }
  }

  /** Throws RedirectError unless this dnode hosts the mnode leader. */
  #requireLeader(): void {
    const { mnode } = this.#host;
    if (mnode !== undefined) return mnode.requireLeader();
    const own = endPointOf(this.#options.config);
    const others = this.#map.mnodes.map(({ endPoint }) => endPoint).filter((one) => one !== own);
    throw new RedirectError(others, `${own} has no mnode`);
  }

  #view(): ClusterView {
    const { dnodeId } = this;
    const { dnodes } = this.#map;
    const peers = dnodes.map((dnode) => dnode.dnodeId).filter((id) => id !== dnodeId);
    return {
      dnodeId,
      dnodes,
      unreachable: peers.filter((id) => !this.#replication.mayBeReachable(id)),
      hasArbitrator: this.settings.config.arbitrator !== '',
      vgIds: this.#executor.vgIds,
    };
  }

  #fitness(): FitnessReport {
    const lost = this.health().peers.filter(({ isReachable }) => !isReachable);
    return { unreachable: lost.map(({ dnodeId }) => dnodeId), stalledShare: this.#stalls.read() };
  }

  #rememberCluster(): void {
    const { clusterId } = this.#membership;
    const peers = this.#map.dnodes.filter(({ dnodeId }) => dnodeId !== this.dnodeId);
    const endPoints = peers.map(({ endPoint }) => endPoint);
    if (clusterId !== '') this.#lastCluster.save(clusterId, endPoints);
  }

  /** The mnode's message advises emptying dataDir, so this adds what is still in it. */
  #onDropped(message: string): void {
    this.#lastCluster.remove();
    const { databases } = this.#executor;
    const held = `; that deletes its copies of the databases ${databases.join(', ')}`;
    this.#options.onDropped?.(databases.length === 0 ? message : message + held);
  }

  async #openMnode(): Promise<void> {
    const { logger, config } = this.#options;
    const { isFounder } = this.#plan;
    const dnodeId = isFounder ? FIRST_DNODE_ID : this.#membership.dnodeId;
    const endPoint = endPointOf(config);
    if (isFounder || this.#map.isAlone) this.#rpc.secret.ensureOwnSecret();
    if (isFounder) {
      const mnode = await this.#host.open(dnodeId);
      this.#membership.join({ dnodeId, clusterId: mnode.clusterId });
      this.#map.update([{ dnodeId, endPoint }], [{ dnodeId, endPoint }]);
    } else {
      await this.#host.resume(dnodeId);
    }
    const { clusterId } = this.#membership;
    const { length } = this.#engines.opened;
    logger.info('DND', `dnode ${dnodeId} ${endPoint} of cluster ${clusterId}, ${length} vnodes`);
    const { firstEp } = config;
    if (this.#map.idOf(firstEp) === undefined && this.#membership.formerEndPoint === undefined) {
      logger.warn(
        'DND',
        `firstEp ${firstEp} is ignored: it is not a dnode of cluster ${clusterId}, to which this dnode's data belongs`,
      );
    }
  }

  #newRpc(isMember: boolean): ClusterRpc {
    return new ClusterRpc({
      ...this.#options,
      clusterId: () => this.#membership.clusterId,
      dnodeId: () => this.#membership.dnodeId,
      isMember,
      seedNodes: this.#plan.seedNodes,
      onSecret: () => void this.#membership.heartbeat(),
      featureLevel: this.features.current,
      isConnected: (endPoint) => this.#replication.isConnected(endPoint),
    });
  }

  #newMembership(files: IdentityFiles, identity: DnodeIdentity | undefined): Membership {
    const { features } = this;
    const { config, clock, logger, cores } = this.#options;
    const endPoint = endPointOf(config);
    return new Membership(
      {
        self: {
          endPoint,
          version: versionWithLevel(
            config.version,
            Math.max(config.maxFeatureLevel, features.current()),
          ),
          cores,
          role: config.role as DnodeRole,
          zone: config.zone.toLowerCase(),
        },
        files,
        map: this.#map,
        settings: this.settings,
        vnodes: {
          reports: async () => [...this.#host.reports(), ...(await this.#executor.reports())],
          applyCommand: (command) => this.#executor.applyCommand(command),
          noteLeaderVersions: (versions) => this.#executor.noteLeaderVersions(versions),
        },
        streamRuns: this.#options.streamRuns ?? new Map(),
        transferRuns: this.#options.transferRuns ?? new Map(),
        accounts: this.#accounts,
        load: new LoadMeter(this.#accounts, {
          engines: this.#engines.size,
          memoryLimitBytes: this.#options.memoryLimitBytes,
        }),
        fitness: () => this.#fitness(),
        finder: new LeaderFinder({ ...this.#leaderFinderOptions(), searchMs: SEARCH_MS }),
        hasSecret: () => !this.#rpc.secret.isMissing,
        mayBeReachable: (dnodeId) => this.#replication.mayBeReachable(dnodeId),
        localMnode: () => this.#mnodes.local,
        plan: this.#plan,
        clock,
        logger,
        onJoined: (joined) => {
          this.#options.onJoined(joined);
          this.#engines.identify(joined.dnodeId);
          this.workers.publish();
        },
        onOnlineChange: (isOnline) =>
          void Atomics.store(this.#clusterState, ClusterStateCell.isOnline, isOnline ? 1 : 0),
        features,
        onMnode: (replicaId) => this.#host.applyAssignment(replicaId),
        onDropped: (message) => this.#onDropped(message),
        onTooNew: (message) => this.#options.onDropped?.(message),
      },
      identity,
    );
  }

  /**
   * The endpoints at which to look for the mnode leader. If this dnode has an mnode, its own
   * endpoint comes first and is called by RPC like the others: the local mnode may be elected
   * during the search, while the others are unreachable.
   */
  #mnodeCandidates(): readonly string[] {
    if (this.#membership.dnodeId === 0) return [];
    const others = this.#membership.candidates();
    return this.#host.mnode === undefined ? others : [endPointOf(this.#options.config), ...others];
  }

  #newReplication(files: IdentityFiles): ReplicationNetwork {
    const { config, clock, logger, route } = this.#options;
    return new ReplicationNetwork({
      config,
      arbitrator: () => this.settings.config.arbitrator,
      engines: this.#engines,
      mnode: this.#host,
      map: this.#map,
      rpc: this.#rpc,
      features: this.features,
      route,
      files,
      clock,
      logger,
      counts: this.transports,
      onDnodeLost: (dnodeId) => {
        this.#saveLostAt(files, dnodeId);
        this.#host.mnode?.dnodeLost(dnodeId);
        const lost = this.#map.dnodes.find((one) => one.dnodeId === dnodeId);
        if (lost !== undefined) this.#rpc.drop(lost.endPoint);
      },
      onReachability: () => this.workers.publish(),
      identity: () => this.#membership,
    });
  }

  #newAbsences(): Absences {
    const { config, clock } = this.#options;
    return new Absences({
      silentMs: (dnodeId) => this.#replication.silentMs(dnodeId),
      ping: async (dnodeId) =>
        this.#rpc.client.call(this.#map.endPointOf(dnodeId), ping, undefined),
      clock,
      electionTimeoutMs: config.electionTimeout,
    });
  }

  #newVnodeRouter(absences: Absences): VnodeRouter {
    const { config, clock } = this.#options;
    const map = this.#map;
    return new VnodeRouter({
      self: () => this.#membership.dnodeId,
      local: this.transports.counted(this.#engines.vnodes, 'local'),
      hasLocal: (vgId) => this.#executor.has(vgId),
      placements: this.#mnodes,
      mayBeReachable: (dnodeId) => this.#replication.mayBeReachable(dnodeId),
      absences,
      hasArbitrator: () => this.settings.config.arbitrator !== '',
      connectionTo: (dnodeId) => this.#replication.connectionTo(dnodeId),
      map,
      remote: (dnodeId) => {
        const vnodes = remoteVnodes(this.#rpc.client, () => map.endPointOf(dnodeId));
        return this.transports.counted(vnodes, 'rpc', 'no_connection');
      },
      clock,
      electionTimeoutMs: config.electionTimeout,
      featureLevel: this.features.current,
      slaveQuery: config.slaveQuery === 1,
    });
  }

  #remoteMnode(): MnodeClient {
    const mnodes = (): readonly string[] => this.#mnodeCandidates();
    return new MnodeClient({
      ...this.#leaderFinderOptions(),
      verified: this.#verified,
      mnodes,
      dnodeId: () => this.dnodeId,
    });
  }

  /** Options for finding the mnode leader. */
  #leaderFinderOptions(): LeaderFinderOptions {
    return {
      client: this.#rpc.client,
      mnodes: () => this.#membership.candidates(),
      mayAnswer: (endPoint) => {
        const dnodeId = this.#map.idOf(endPoint);
        if (dnodeId === undefined || dnodeId === this.dnodeId) return true;
        return this.#replication.mayBeReachable(dnodeId);
      },
      remedy: () => mnodeRemedy(this.#map.mnodes.length),
      clock: this.#options.clock,
      random: systemRandom,
      electionTimeoutMs: this.#options.config.electionTimeout,
    };
  }

  #newHost(early: EarlyCheckpoint): MnodeHost {
    const { config, fs, clock, logger, cores, variables, streamRuns, transferRuns } = this.#options;
    return new MnodeHost({
      fs,
      dir: mnodeFolder(config),
      clock,
      electionTimeoutMs: config.electionTimeout,
      logger,
      dnodeId: () => this.#membership.dnodeId,
      map: this.#map,
      mnodes: () => this.#map.mnodes.map(({ dnodeId }) => dnodeId),
      mnodeOptions: (dnodeId) => ({
        early,
        verified: this.#verified,
        vnodes: this.vnodes,
        callLevel: this.features.current,
        config: this.settings.mnodeConfig,
        settingsHost: this.settings,
        dnode: { id: dnodeId, endPoint: endPointOf(config), cores },
        variables: () => variables(this.settings.values),
        arbitratorSince: () => this.#replication.arbitratorSince,
        isConnected: (asked) => this.#replication.mayBeReachable(asked),
        ping: (asked) => this.#rpc.admission.identify(asked),
        courier: this.#rpc.admission,
        commands: this.#byDnode(commandCalls, dnodeId, this.#commands()),
        images: this.#byDnode(imageCalls, dnodeId, this.#images()),
        pool: this.#options.pool,
        operations: this.#byDnode(operationCalls, dnodeId, this.#options.operations),
        caches: this.#byDnode(cacheCalls, dnodeId, this.#mnodes),
        streamRuns,
        transferRuns,
      }),
      send: (dnodeId, parts, lane) => void this.#replication.send(dnodeId, MNODE_VGID, parts, lane),
      onLeader: (mnode) => this.#mnodes.setLocal(mnode),
      onChange: () => this.#membership.announce(),
    });
  }

  /**
   * Returns a lookup of a service by dnode id: `own` for this dnode, an RPC client for any other.
   */
  #byDnode<T extends CallTable>(
    calls: T,
    self: number,
    own: Service<T>,
  ): (dnodeId: number) => Service<T> {
    return (dnodeId) =>
      dnodeId === self
        ? own
        : clientOf(calls, this.#rpc.client, () => this.#map.endPointOf(dnodeId));
  }

  /**
   * The mnode leader's commands that this dnode executes. Those that create, alter or drop a vnode
   * return after a status report of the change, or at most `REPORT_WAIT_MS` after the change.
   */
  #commands(): DnodeCommands {
    const own = this.#executor.commands;
    return {
      createVnode: (request) => this.#reportAfter(own.createVnode(request)),
      alterVnode: (config) => this.#reportAfter(own.alterVnode(config)),
      dropVnode: (request) => this.#reportAfter(own.dropVnode(request)),
      changeMembers: (request) =>
        Number(request.vgId) === MNODE_VGID
          ? this.#host.changeMembers(request.change)
          : own.changeMembers(request),
      vnodeReport: async (request) =>
        Number(request.vgId) === MNODE_VGID ? this.#host.reports()[0] : own.vnodeReport(request),
      retireVnode: (request) => own.retireVnode(request),
    };
  }

  /**
   * The service that copies vgroups for backups, restores and splits
   * (docs/internals/protocols/images.md). Two of its calls add a vnode and so also send a status
   * report: `finishSeed` opens a vnode built from a copy, and `attach` reopens a dropped one from
   * `vnode_bak`.
   */
  #images(): ImageService {
    const own = this.#executor.images;
    return {
      ...own,
      finishSeed: (request) => this.#reportAfter(own.finishSeed(request)),
      attach: async (request) => {
        // The response to an earlier report may still order this vnode dropped. Complete a report
        // first, so that such an order does not arrive after the vnode is reopened.
        await this.#reportNow();
        return this.#reportAfter(own.attach(request));
      },
    };
  }

  async #reportAfter<T>(work: Promise<T>): Promise<T> {
    const result = await work;
    await this.#reportNow();
    return result;
  }

  async #reportNow(): Promise<void> {
    const { clock } = this.#options;
    const late = new Promise<void>((resolve) => void clock.after(REPORT_WAIT_MS, resolve));
    await Promise.race([this.#membership.heartbeat(), late]);
  }
}
