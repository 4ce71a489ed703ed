import {
  CorruptionError,
  IDLE_TICK_MS,
  Ticker,
  systemRandom,
  errorMessageOf,
  reportIfBug,
  type FileSystem,
  type Logger,
  type Random,
  type Clock,
} from '@tdnode/common';
import type { MemberChange, VnodeReport } from '@tdnode/contracts';
import { openJobs } from '@tdnode/jobs';
import {
  MNODE_TICK_MS,
  openMnode,
  type Mnode,
  type MnodeOptions,
  type MnodeReplication,
} from '@tdnode/mnode';
import type { ClusterMap } from '../state/cluster-map.ts';
import { notHere } from './not-here.ts';

/**
 * The mnode leader's periodic cluster maintenance (`Mnode.tick`) runs once per this many Raft ticks
 * of `MNODE_TICK_MS`.
 */
const TICKS_PER_MAINTENANCE = 2;
/** Delay between attempts to reopen a failed mnode. */
const REOPEN_MS = 1_000;

/** Dependencies of `MnodeHost`. */
export interface MnodeHostOptions {
  readonly fs: FileSystem;
  /** `dataDir/mnode`. */
  readonly dir: string;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly electionTimeoutMs: number;
  readonly dnodeId: () => number;
  readonly map: Pick<ClusterMap, 'isAlone' | 'onChange'>;
  /** The ids of the dnodes that are known to run an mnode. */
  readonly mnodes: () => readonly number[];
  /** Supplies the remaining options for opening the mnode. */
  readonly mnodeOptions: (
    dnodeId: number,
  ) => Omit<MnodeOptions, 'fs' | 'dir' | 'clock' | 'logger' | 'openJobs' | 'replication'>;
  readonly send: MnodeReplication['send'];
  /** Called with the local mnode when it becomes the leader, and with undefined when it is not. */
  readonly onLeader: (mnode: Mnode | undefined) => void;
  /**
   * Called when the local mnode was created or removed, or changed its role, so that a status
   * report can tell the cluster at once.
   */
  readonly onChange: () => void;
  readonly random?: Random;
}

/**
 * Manages the life cycle of this dnode's mnode, if it has one. It opens the mnode, feeds it timer
 * ticks and replication frames, reopens it after a disk failure, and creates or removes it as
 * status responses direct.
 *
 * Invariants: an mnode created at the cluster's request joins the existing mnodes; a new cluster is
 * started only by a dnode that has no identity, and so never by a reopen. If the mnode is
 * damaged and other mnodes exist, its files are left untouched until their leader notices that the
 * replica is missing from status reports and assigns this dnode a new replica.
 */
export class MnodeHost {
  readonly #options: MnodeHostOptions;
  #mnode: Mnode | undefined;
  /** The open or close operation in progress; only one runs at a time. */
  #transition: Promise<void> = Promise.resolve();
  #isInTransition = false;
  #ticker: Ticker | undefined;
  #wasAlone = false;
  #ticks = 0;
  /**
   * The last report of a failed mnode. It is repeated during the reopen, so that the replica is not
   * considered lost.
   */
  #reportBeforeFailure: VnodeReport | undefined;
  /** Whether the files on disk are damaged and await replacement. */
  #isDamaged = false;
  #isClosed = false;

  constructor(options: MnodeHostOptions) {
    this.#options = options;
    options.map.onChange(() => this.#ticker?.wake());
  }

  /** The local mnode, while it is open. */
  get mnode(): Mnode | undefined {
    return this.#mnode;
  }

  /**
   * Opens the mnode on disk. If there is none, creates one that joins the other mnodes as
   * `replicaId` or, on a dnode without an identity, starts a new cluster. Throws CorruptionError if
   * the files are damaged or missing.
   */
  async open(dnodeId: number, replicaId?: number): Promise<Mnode> {
    const { fs, dir, clock, logger, mnodes, send, onLeader, onChange } = this.#options;
    const options = this.#options.mnodeOptions(dnodeId);
    const mnode = await openMnode({
      ...options,
      fs,
      dir,
      clock,
      logger,
      openJobs,
      isMember: this.#options.dnodeId() !== 0,
      replication: {
        random: this.#options.random ?? systemRandom,
        send,
        electionTimeoutMs: this.#options.electionTimeoutMs,
        hasArbitrator: () => options.config.cluster.arbitrator !== '',
        ...(replicaId === undefined ? {} : { join: { replicaId, dnodeIds: mnodes() } }),
        onLeader: (isLeader) => onLeader(isLeader ? this.#mnode : undefined),
        onRole: onChange,
      },
    });
    this.#mnode = mnode;
    onLeader(mnode.isLeader ? mnode : undefined);
    this.#ticker ??= new Ticker(this.#options.clock, MNODE_TICK_MS, () => this.#tick());
    this.#ticker.wake();
    return mnode;
  }

  /**
   * Opens an existing mnode. Returns undefined if it is damaged and can be replaced from its peers.
   */
  async resume(dnodeId: number): Promise<Mnode | undefined> {
    try {
      return await this.open(dnodeId);
    } catch (error) {
      if (!this.#isReplaceable(error)) throw error;
      this.#markDamaged(error);
      return undefined;
    }
  }

  /**
   * Makes the local mnode the replica that the leader has assigned (`replicaId` encodes dnode id
   * and incarnation). An existing local replica is first deleted or, if damage prevented it from
   * opening, moved to `mnode_bak`. 0 only removes the mnode. Calls are ignored while the mnode is
   * being opened or closed.
   */
  applyAssignment(replicaId: number): void {
    const present = this.#mnode?.report().replicaId ?? 0;
    if (present === replicaId || this.#isInTransition || this.#isClosed) return;
    this.#runTransition(replicaId === 0 ? 'ends' : 'begins', async () => {
      if (present !== 0) await this.#remove();
      if (this.#isDamaged) this.#moveFilesToBackup();
      if (replicaId !== 0) await this.open(this.#options.dnodeId(), replicaId);
      this.#options.onChange();
    });
  }

  /** Delivers a replication frame from an mnode on another dnode. */
  receiveFrame(bytes: Uint8Array): void {
    this.#mnode?.receiveFrame(new Uint8Array(bytes));
  }

  /** Called when the connection to a dnode has broken. */
  peerLost(dnodeId: number): void {
    this.#mnode?.peerLost(dnodeId);
  }

  /** Returns the mnode's entry for the status report, if there is one. */
  reports(): readonly VnodeReport[] {
    const report = this.#mnode?.report() ?? this.#reportBeforeFailure;
    return report === undefined ? [] : [report];
  }

  /**
   * How many of the mnode's files are known to be corrupt; 1 if damage prevents it from opening.
   */
  get damagedFiles(): number {
    return this.#isDamaged ? 1 : (this.reports()[0]?.damaged?.count ?? 0);
  }

  /**
   * Changes the Raft membership of the mnode group (vgroup 1); throws if there is no local mnode.
   */
  async changeMembers(change: MemberChange): Promise<void> {
    if (this.#mnode === undefined) throw notHere('mnode');
    await this.#mnode.changeMembers(change);
  }

  /** Transfers leadership to another mnode before a planned shutdown. */
  async handOver(): Promise<void> {
    await this.#mnode?.handOver();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    try {
      await this.#transition;
      await this.#mnode?.close();
    } finally {
      // The ticker stops last: a leader that is cut off waits for its last records until a tick
      // makes it step down.
      this.#ticker?.stop();
    }
  }

  async #remove(): Promise<void> {
    const { fs, dir, onLeader } = this.#options;
    const mnode = this.#mnode;
    this.#mnode = undefined;
    onLeader(undefined);
    await mnode?.close();
    fs.removeFolder(dir);
  }

  /**
   * Returns whether the next tick must be on time. The mnode of a single dnode has no heartbeats,
   * elections or moves, so it takes the ticks of an idle period all at once.
   */
  #tick(): boolean {
    const mnode = this.#mnode;
    if (mnode === undefined) return false;
    const isAlone = this.#options.map.isAlone && mnode.isLeader;
    const ticks = isAlone && this.#wasAlone ? IDLE_TICK_MS / MNODE_TICK_MS : 1;
    this.#wasAlone = isAlone;
    for (let i = 0; i < ticks; i++) mnode.tickReplica();
    if (this.#isClosed) return true;
    if (isAlone || ++this.#ticks % TICKS_PER_MAINTENANCE === 0) void mnode.tick();
    if (mnode.failure === undefined || this.#isInTransition) return !isAlone;
    if (mnode.isSuperseded) this.#retireSuperseded(mnode);
    else if (mnode.mayReopen) this.#reopen(mnode);
    return true;
  }

  /**
   * Closes an mnode that failed because its data is obsolete (it missed a forced takeover, or a
   * final entry conflicts with the leader's log), and moves its files to `mnode_bak`. A later
   * status response may assign this dnode a new replica.
   */
  #retireSuperseded(mnode: Mnode): void {
    const { dir, logger, onLeader } = this.#options;
    logger.error('MND', `${String(mnode.failure)}: its copy is kept in ${dir}_bak`);
    this.#runTransition('is set aside', async () => {
      this.#mnode = undefined;
      onLeader(undefined);
      await mnode.close().catch(reportIfBug); // it has already failed
      this.#moveFilesToBackup();
    });
  }

  #moveFilesToBackup(): void {
    const { fs, dir } = this.#options;
    this.#isDamaged = false;
    if (!fs.exists(dir)) return;
    fs.removeFolder(`${dir}_bak`);
    fs.rename(dir, `${dir}_bak`);
    fs.syncFolder(dir.slice(0, dir.lastIndexOf('/')));
  }

  /** Whether the error is corruption that other mnodes may be able to repair. */
  #isReplaceable(error: unknown): boolean {
    const { mnodes, dnodeId } = this.#options;
    return error instanceof CorruptionError && mnodes().some((id) => id !== dnodeId());
  }

  #markDamaged(error: unknown): void {
    this.#isDamaged = true;
    this.#reportBeforeFailure = undefined;
    this.#options.logger.error(
      'MND',
      `the mnode is out of service: ${errorMessageOf(error)}; it will be resynchronized from the other mnodes. If they have no master, stop taosd and try taosd --repair`,
    );
  }

  #reopen(mnode: Mnode): void {
    const { logger, onLeader, dnodeId } = this.#options;
    logger.error('MND', `reopening the mnode: ${String(mnode.failure)}`);
    this.#reportBeforeFailure = mnode.report();
    this.#runTransition('is reopened', async () => {
      this.#mnode = undefined;
      onLeader(undefined);
      await mnode.close().catch(reportIfBug); // it has already failed
      while (!this.#isClosed) {
        try {
          await this.open(dnodeId());
          this.#reportBeforeFailure = undefined;
          return;
        } catch (error) {
          if (this.#isReplaceable(error)) return this.#markDamaged(error);
          logger.error('MND', `the mnode cannot be opened: ${errorMessageOf(error)}`);
          await this.#options.clock.sleep(REOPEN_MS);
        }
      }
    });
  }

  /**
   * Runs `work`, which opens or closes the mnode, and logs its success or failure. `logPhrase`
   * names the operation in both log lines: "begins" is the creation of a replica, "ends" its
   * removal, and "is set aside" its move to `mnode_bak`.
   */
  #runTransition(logPhrase: string, work: () => Promise<void>): void {
    const { logger } = this.#options;
    this.#isInTransition = true;
    this.#transition = work()
      .then(() => logger.info('MND', `the mnode of this dnode ${logPhrase}`))
      .catch((error: unknown) =>
        logger.error('MND', `the mnode ${logPhrase}: ${errorMessageOf(error)}`),
      )
      .finally(() => (this.#isInTransition = false));
  }
}
