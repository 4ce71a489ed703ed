import {
  isLaterIncarnation,
  incarnationOf,
  type Clock,
  type DiskHealth,
  type Logger,
  type VgId,
} from '@tdnode/common';
import {
  optionsHash,
  type DnodeCommands,
  type ImageService,
  type LeaderVersion,
  type ReplicaRole,
  type VnodeCommand,
  type VnodeConfig,
  type VnodeReport,
  type VnodeStats,
} from '@tdnode/contracts';
import type { EngineClient } from '@tdnode/vnode';
import { StatsReader, failedReading, type Reading } from './stats-reader.ts';
import { vnodeReportOf } from './vnode-report.ts';

/** The database name and options hash of a local vnode. */
interface VnodeSummary {
  /** Both fields are undefined if the configuration cannot be read. */
  readonly db: string | undefined;
  readonly optionsHash: number | undefined;
}

function summaryOf({
  db,
  options,
  stableKeeps: supertableKeeps,
  feedKeep,
}: VnodeConfig): VnodeSummary {
  return { db, optionsHash: optionsHash(options, supertableKeeps, feedKeep) };
}

/** A vnode of this dnode, for metrics. */
export interface VnodeState {
  readonly vgId: number;
  /** Empty if the configuration cannot be read. */
  readonly db: string;
  readonly role: ReplicaRole;
  /** Whether it is out of service because its files are damaged. */
  readonly isQuarantined: boolean;
  /** False if its engine did not respond in time; `stats` are then the last known ones. */
  readonly isResponding: boolean;
  readonly stats: VnodeStats | undefined;
  /** The leader's versions that it has not applied; undefined without `stats`. */
  readonly lagVersions: number | undefined;
}

/** Dependencies of `VnodeExecutor`. */
interface ExecutorOptions {
  readonly logger: Logger;
  readonly clock: Clock;
  readonly disks: readonly Pick<DiskHealth, 'isDown'>[];
  /** Called when a vnode has been added or removed. */
  readonly onChange?: () => void;
}

/**
 * Executes the mnode leader's vnode commands on this dnode. Create, alter and drop run one at a
 * time per vnode. They are idempotent, because each may arrive twice: by RPC and in a status
 * response.
 */
export class VnodeExecutor {
  readonly commands: DnodeCommands = {
    createVnode: ({ config, life }) => this.#create(config, life),
    alterVnode: (config) => this.#alter(config),
    dropVnode: ({ vgId }) => this.#drop(vgId),
    changeMembers: ({ vgId, change }) => this.#engines.changeMembers(vgId, change),
    vnodeReport: ({ vgId }) => this.#report(vgId),
    retireVnode: async ({ vgId }) => (this.has(vgId) ? this.#engines.retire(vgId) : 0),
  };
  readonly images: ImageService;
  readonly #engines: EngineClient;
  readonly #logger: Logger;
  readonly #options: ExecutorOptions;
  /** By engine. */
  readonly #readers: readonly StatsReader[];
  /** The statistics of an idle vnode stay the same object, so its report is built once. */
  readonly #reports = new WeakMap<VnodeStats, VnodeReport>();
  readonly #vnodes = new Map<number, VnodeSummary>();
  /** The last queued command of each vnode. */
  readonly #queues = new Map<number, Promise<unknown>>();
  /** By vgId, from the last status response. */
  #leaderVersions: ReadonlyMap<number, number> = new Map();

  constructor(engines: EngineClient, options: ExecutorOptions) {
    this.#engines = engines;
    this.#logger = options.logger;
    this.#options = options;
    this.#readers = Array.from(
      { length: engines.size },
      (_, engine) => new StatsReader(() => engines.statsOf(engine), options.clock),
    );
    for (const one of engines.opened) this.#vnodes.set(one.vgId, one);
    const { images } = engines;
    // An image is a copy of a vgroup (a snapshot plus the WAL after it), used for backups, restores
    // and splits. Three image calls are queued behind the vnode's other commands: `attach` reopens
    // a dropped vnode from `vnode_bak`, `purge` deletes that copy, and `finishSeed` opens a seed,
    // which is a new vnode built from an image.
    this.images = {
      ...images,
      attach: (request) =>
        this.#serialize(request.vgId, async () => {
          const isAttached = await images.attach(request);
          if (isAttached) this.#registerOpened(request.config, 'vnode_bak');
          return isAttached;
        }),
      finishSeed: (request) =>
        this.#serialize(request.vgId, async () => {
          const finished = await images.finishSeed(request);
          this.#registerOpened(request.config, 'a snapshot');
          return finished;
        }),
      purge: (request) => this.#serialize(request.vgId, () => images.purge(request)),
    };
  }

  /** The names of the databases that have a vnode here. */
  get databases(): readonly string[] {
    return [...new Set([...this.#vnodes.values()].flatMap(({ db }) => db ?? []))];
  }

  /** The vgroups that have a vnode here. */
  get vgIds(): readonly number[] {
    return [...this.#vnodes.keys()];
  }

  /** Whether this dnode has the vnode. */
  has(vgId: number): boolean {
    return this.#vnodes.has(vgId);
  }

  #create(config: VnodeConfig, incarnation: number): Promise<void> {
    const { vgId } = config;
    return this.#serialize(vgId, async () => {
      if (this.#vnodes.has(vgId)) {
        if (!(await this.#isObsolete(vgId, incarnation))) return;
        await this.#remove(vgId);
      }
      await this.#engines.create(config, incarnation);
      this.#vnodes.set(vgId, summaryOf(config));
      this.#options.onChange?.();
      const origin = incarnation > 0 ? ', to be synchronized from the other replicas' : '';
      this.#logger.info('VND', `vgId:${vgId} is created here${origin}`);
    });
  }

  /**
   * Whether the local vnode must be replaced, because it is quarantined or from an earlier
   * incarnation than the one requested. A report's `damage` is the reason for a quarantine, whereas
   * `damaged` describes the corrupt files of a running vnode. Incarnation 0, a vgroup's initial
   * replica, never replaces a vnode.
   */
  async #isObsolete(vgId: VgId, incarnation: number): Promise<boolean> {
    const report = await this.#report(vgId);
    if (report === undefined || incarnation === 0) return false;
    return (
      report.damage !== undefined ||
      isLaterIncarnation(incarnation, incarnationOf(report.replicaId))
    );
  }

  #alter(config: VnodeConfig): Promise<void> {
    const { vgId } = config;
    return this.#serialize(vgId, async () => {
      await this.#engines.alter(config);
      this.#vnodes.set(vgId, summaryOf(config));
    });
  }

  #drop(vgId: VgId): Promise<void> {
    return this.#serialize(vgId, async () => {
      if (!this.#vnodes.has(vgId)) return;
      await this.#remove(vgId);
      this.#logger.info('VND', `vgId:${vgId} is removed here`);
    });
  }

  async #remove(vgId: VgId): Promise<void> {
    await this.#engines.drop(vgId);
    this.#vnodes.delete(vgId);
    this.#options.onChange?.();
    this.#readerOf(vgId).forget(vgId);
  }

  #registerOpened(config: VnodeConfig, origin: string): void {
    if (this.#vnodes.has(config.vgId)) return;
    this.#vnodes.set(config.vgId, summaryOf(config));
    this.#options.onChange?.();
    this.#logger.info('VND', `vgId:${config.vgId} is created here from ${origin}`);
  }

  #readerOf(vgId: number): StatsReader {
    return this.#readers[this.#engines.engineOf(vgId)]!;
  }

  /** Waits for the engine, because moves and replacements must not act on an old state. */
  async #report(vgId: VgId): Promise<VnodeReport | undefined> {
    if (!this.has(vgId)) return undefined;
    const reading = await this.#engines.vnodes
      .stats({ vgId })
      .then((stats): Reading => ({ kind: 'current', stats }), failedReading);
    return this.has(vgId) ? this.#reportOf(vgId, reading) : undefined;
  }

  /** Reads all vnodes without waiting long, and converts those that were not dropped meanwhile. */
  async #readAll<T>(convert: (vgId: number, reading: Reading) => T): Promise<T[]> {
    const vgIds = [...this.#vnodes.keys()] as VgId[];
    // Ask only the engines that have vnodes, because a request would start any other.
    const readers = new Set(vgIds.map((vgId) => this.#readerOf(vgId)));
    const asking = Array.from(readers, async (reader) => [reader, await reader.prompt()] as const);
    const readings = new Map(await Promise.all(asking));
    return vgIds
      .filter((vgId) => this.has(vgId))
      .map((vgId) => convert(vgId, readings.get(this.#readerOf(vgId))!(vgId)));
  }

  #reportOf(vgId: number, reading: Reading): VnodeReport {
    const { db, optionsHash: hash } = this.#vnodes.get(vgId)!;
    const known = reading.kind === 'current' ? this.#reports.get(reading.stats) : undefined;
    if (known !== undefined && known.optionsHash === hash && known.db === db) return known;
    const isDiskDown = this.#options.disks.some(({ isDown }) => isDown);
    const state = vnodeReportOf(vgId, reading, isDiskDown);
    const report =
      hash === undefined || db === undefined ? state : { ...state, optionsHash: hash, db };
    if (reading.kind === 'current') this.#reports.set(reading.stats, report);
    return report;
  }

  /** Returns a status report entry for each local vnode, also if its engine hangs. */
  reports(): Promise<VnodeReport[]> {
    return this.#readAll((vgId, reading) => this.#reportOf(vgId, reading));
  }

  /** Like `reports`, for metrics. */
  stats(): Promise<VnodeState[]> {
    return this.#readAll((vgId, reading) => {
      const { role, damage } = this.#reportOf(vgId, reading);
      const isQuarantined = damage !== undefined;
      const stats = reading.kind === 'failed' ? undefined : reading.stats;
      return {
        vgId,
        db: this.#vnodes.get(vgId)!.db ?? '',
        role: isQuarantined ? 'offline' : role,
        isQuarantined,
        isResponding: reading.kind === 'current' || reading.kind === 'failed',
        stats,
        lagVersions: stats && this.#lagOf(vgId, stats),
      };
    });
  }

  noteLeaderVersions(versions: readonly LeaderVersion[]): void {
    this.#leaderVersions = new Map(versions.map(({ vgId, version }) => [vgId, version]));
  }

  /** A replica's own commit index stops at what it has persisted, so it would hide the lag. */
  #lagOf(vgId: number, { replication, version }: VnodeStats): number {
    const newest = Math.max(replication.lastVersion, this.#leaderVersions.get(vgId) ?? 0);
    return Math.max(0, newest - version);
  }

  /** Executes one command of a status response. */
  applyCommand(command: VnodeCommand): Promise<void> {
    switch (command.kind) {
      case 'create':
        return this.#create(command.config, command.life);
      case 'alter':
        return this.#alter(command.config);
      case 'drop':
        return this.#drop(command.vgId as VgId);
    }
  }

  #serialize<T>(vgId: number, work: () => Promise<T>): Promise<T> {
    const before = this.#queues.get(vgId) ?? Promise.resolve();
    const result = before.catch(() => undefined).then(work);
    this.#queues.set(vgId, result);
    const forget = (): void => {
      if (this.#queues.get(vgId) === result) this.#queues.delete(vgId);
    };
    result.then(forget, forget);
    return result;
  }
}
