import {
  ErrorCode,
  TaosError,
  isLaterIncarnation,
  incarnationOf,
  type Logger,
  type VgId,
} from '@tdnode/common';
import {
  optionsHash,
  type DnodeCommands,
  type ImageService,
  type VnodeCommand,
  type VnodeConfig,
  type VnodeReport,
  type VnodeStats,
} from '@tdnode/contracts';
import type { EngineClient } from '@tdnode/vnode';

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
  /**
   * Undefined if the vnode is quarantined, that is, out of service because its files are damaged.
   */
  readonly stats: VnodeStats | undefined;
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
  };
  readonly images: ImageService;
  readonly #engines: EngineClient;
  readonly #logger: Logger;
  readonly #vnodes = new Map<number, VnodeSummary>();
  /** The last queued command of each vnode. */
  readonly #queues = new Map<number, Promise<unknown>>();

  constructor(engines: EngineClient, logger: Logger) {
    this.#engines = engines;
    this.#logger = logger;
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

  /** Whether this dnode has the vnode. */
  has(vgId: number): boolean {
    return this.#vnodes.has(vgId);
  }

  #create(config: VnodeConfig, incarnation: number): Promise<void> {
    const { vgId } = config;
    return this.#serialize(vgId, async () => {
      if (this.#vnodes.has(vgId)) {
        if (!(await this.#isObsolete(vgId, incarnation))) return;
        await this.#engines.drop(vgId);
        this.#vnodes.delete(vgId);
      }
      await this.#engines.create(config, incarnation);
      this.#vnodes.set(vgId, summaryOf(config));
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
      await this.#engines.drop(vgId);
      this.#vnodes.delete(vgId);
      this.#logger.info('VND', `vgId:${vgId} is removed here`);
    });
  }

  #registerOpened(config: VnodeConfig, origin: string): void {
    if (this.#vnodes.has(config.vgId)) return;
    this.#vnodes.set(config.vgId, summaryOf(config));
    this.#logger.info('VND', `vgId:${config.vgId} is created here from ${origin}`);
  }

  async #report(vgId: VgId): Promise<VnodeReport | undefined> {
    const summary = this.#vnodes.get(vgId);
    if (summary === undefined) return undefined;
    const hash = summary.optionsHash === undefined ? {} : { optionsHash: summary.optionsHash };
    try {
      return { ...describe(vgId, await this.#engines.vnodes.stats({ vgId })), ...hash };
    } catch (error) {
      if (!(error instanceof TaosError)) throw error;
      if (!this.#vnodes.has(vgId)) return undefined; // dropped meanwhile
      const zeroCounters = { term: 0, version: 0, tables: 0, rows: 0, points: 0, storage: 0 };
      const isDamaged = error.code === ErrorCode.TDB_FILE_CORRUPTED;
      const damage = isDamaged ? { damage: error.detail ?? error.message } : {};
      return { vgId, replicaId: 0, role: 'unsynced', ...zeroCounters, ...hash, ...damage };
    }
  }

  /** Returns a status report entry for each local vnode. */
  async reports(): Promise<VnodeReport[]> {
    const vgIds = [...this.#vnodes.keys()] as VgId[];
    const reports = await Promise.all(vgIds.map((vgId) => this.#report(vgId)));
    return reports.filter((report) => report !== undefined);
  }

  /** Returns the state of the local vnodes that are open or quarantined. */
  async stats(): Promise<VnodeState[]> {
    const pendingStates = Array.from(
      this.#vnodes,
      async ([vgId, { db = '' }]): Promise<VnodeState[]> => {
        try {
          return [{ vgId, db, stats: await this.#engines.vnodes.stats({ vgId: vgId as VgId }) }];
        } catch (error) {
          if (!(error instanceof TaosError)) throw error;
          return error.code === ErrorCode.TDB_FILE_CORRUPTED
            ? [{ vgId, db, stats: undefined }]
            : [];
        }
      },
    );
    return (await Promise.all(pendingStates)).flat();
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

/**
 * Converts a vnode's statistics to its entry in the status report. Only a leader reports the
 * members and `lastChange`, the number of its last table metadata change.
 */
function describe(vgId: number, stats: VnodeStats): VnodeReport {
  const { tables, rows, fileBytes, lastChange, replication, damaged, retainedLog } = stats;
  // A vnode that could not open its table metadata does not know its last change.
  const lastChangeField = damaged !== undefined && lastChange === 0 ? {} : { lastChange };
  const { role, replicaId, term, lastVersion, members } = replication;
  const report = { vgId, replicaId, tables, rows, points: rows, storage: fileBytes };
  return {
    ...report,
    role,
    term,
    version: lastVersion,
    ...(role === 'master' ? { members, ...lastChangeField } : {}),
    ...(damaged === undefined ? {} : { damaged }),
    ...(retainedLog === undefined ? {} : { retainedLog }),
  };
}
