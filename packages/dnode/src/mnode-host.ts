/**
 * The mnode of this dnode, where it has one: opens it, lets time and frames reach it, opens it again when its disk
 * failed, and begins or ends it as the cluster's answers to reports say.
 *
 * Invariant: an mnode that begins here because others say so joins them; only a dnode without a cluster founds one. One that
 * is damaged and has others stays as it is until their master, who misses it, gives this dnode a new one.
 */
import {
  CorruptionError,
  systemRandom,
  type FileSystem,
  type Logger,
  type Random,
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
import { notHere } from './not-here.ts';

/** How often a master of several dnodes looks after the cluster, in ticks of its replica. */
const WORK_TICKS = 2;
/** An mnode that cannot be opened again is tried after this. */
const REOPEN_MS = 1_000;

/** What a host stands on. */
export interface MnodeHostOptions {
  readonly fs: FileSystem;
  /** `dataDir/mnode`. */
  readonly dir: string;
  readonly logger: Logger;
  readonly electionTimeoutMs: number;
  readonly dnodeId: () => number;
  /** Dnodes with an mnode, as last heard. */
  readonly mnodes: () => readonly number[];
  /** Everything else that an mnode needs. */
  readonly open: (
    dnodeId: number,
  ) => Omit<MnodeOptions, 'fs' | 'dir' | 'logger' | 'openJobs' | 'replication'>;
  readonly send: MnodeReplication['send'];
  /** The mnode here, when it is the master now; undefined when it is not. */
  readonly onMaster: (mnode: Mnode | undefined) => void;
  /** An mnode has begun here, ended, or changed its role: the cluster goes on when it hears of it. */
  readonly onChange: () => void;
  readonly random?: Random;
}

/** See the head of this file. */
export class MnodeHost {
  readonly #options: MnodeHostOptions;
  #mnode: Mnode | undefined;
  /** Opening and closing, one after the other. */
  #turn: Promise<void> = Promise.resolve();
  #isTurning = false;
  #timer: NodeJS.Timeout | undefined;
  #ticks = 0;
  /** What the mnode said last before it failed, while it is being opened anew: it is not lost. */
  #failed: VnodeReport | undefined;
  /** Whether what is on disk is damaged and waits to be replaced. */
  #isDamaged = false;
  #isClosed = false;

  constructor(options: MnodeHostOptions) {
    this.#options = options;
  }

  /** The mnode, if this dnode has one that is open. */
  get mnode(): Mnode | undefined {
    return this.#mnode;
  }

  /**
   * Opens the mnode that is on disk. Where there is none, one begins as `replicaId` beside the others; left out, it founds
   * a cluster. Throws CorruptionError.
   */
  async open(dnodeId: number, replicaId?: number): Promise<Mnode> {
    const { fs, dir, logger, mnodes, send, onMaster, onChange } = this.#options;
    const options = this.#options.open(dnodeId);
    const mnode = await openMnode({
      ...options,
      fs,
      dir,
      logger,
      openJobs,
      replication: {
        random: this.#options.random ?? systemRandom,
        send,
        electionTimeoutMs: this.#options.electionTimeoutMs,
        hasArbitrator: options.config.cluster.arbitrator !== '',
        ...(replicaId === undefined ? {} : { join: { replicaId, dnodeIds: mnodes() } }),
        onMaster: (isMaster) => onMaster(isMaster ? this.#mnode : undefined),
        onRole: onChange,
      },
    });
    this.#mnode = mnode;
    onMaster(mnode.isMaster ? mnode : undefined);
    this.#timer ??= setInterval(() => this.#tick(), MNODE_TICK_MS);
    return mnode;
  }

  /** As `open`, for an mnode that was here before. Undefined: it is damaged, and the others are to replace it. */
  async resume(dnodeId: number): Promise<Mnode | undefined> {
    try {
      return await this.open(dnodeId);
    } catch (error) {
      if (!this.#isReplaceable(error)) throw error;
      this.#noteDamage(error);
      return undefined;
    }
  }

  /**
   * Does what the mnode's master says: that very mnode is here afterwards, or (0) none. Once it is done, later answers
   * count again.
   */
  obey(replicaId: number): void {
    const present = this.#mnode?.report().replicaId ?? 0;
    if (present === replicaId || this.#isTurning || this.#isClosed) return;
    this.#inTurn(replicaId === 0 ? 'ends' : 'begins', async () => {
      if (present !== 0) await this.#remove();
      if (this.#isDamaged) this.#moveAside();
      if (replicaId !== 0) await this.open(this.#options.dnodeId(), replicaId);
      this.#options.onChange();
    });
  }

  /** A frame of the mnode on another dnode. */
  receiveFrame(bytes: Uint8Array): void {
    this.#mnode?.receiveFrame(new Uint8Array(bytes));
  }

  /** The connection to a dnode broke. */
  peerLost(dnodeId: number): void {
    this.#mnode?.peerLost(dnodeId);
  }

  /** What this dnode reports of its mnode. */
  reports(): readonly VnodeReport[] {
    const report = this.#mnode?.report() ?? this.#failed;
    return report === undefined ? [] : [report];
  }

  /** How many of the mnode's files are known to be corrupt. */
  get damagedFiles(): number {
    return this.#isDamaged ? 1 : (this.reports()[0]?.damaged?.count ?? 0);
  }

  /** Changes the members of vgroup 1. */
  async changeMembers(change: MemberChange): Promise<void> {
    if (this.#mnode === undefined) throw notHere('mnode');
    await this.#mnode.changeMembers(change);
  }

  /** Before a planned end: another mnode takes over. */
  async handOver(): Promise<void> {
    await this.#mnode?.handOver();
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    clearInterval(this.#timer);
    await this.#turn;
    await this.#mnode?.close();
  }

  async #remove(): Promise<void> {
    const { fs, dir, onMaster } = this.#options;
    const mnode = this.#mnode;
    this.#mnode = undefined;
    onMaster(undefined);
    await mnode?.close();
    fs.removeFolder(dir);
  }

  #tick(): void {
    const mnode = this.#mnode;
    if (mnode === undefined) return;
    mnode.tickReplica();
    if (++this.#ticks % WORK_TICKS === 0) void mnode.tick();
    if (mnode.failure === undefined || this.#isTurning) return;
    if (mnode.isSuperseded) this.#setAside(mnode);
    else this.#reopen(mnode);
  }

  /** The cluster went on without what this mnode has. It is kept beside; the next list of mnodes may bring a new one. */
  #setAside(mnode: Mnode): void {
    const { dir, logger, onMaster } = this.#options;
    logger.error('MND', `${String(mnode.failure)}: its copy is kept in ${dir}_bak`);
    this.#inTurn('is set aside', async () => {
      this.#mnode = undefined;
      onMaster(undefined);
      await mnode.close().catch(() => undefined); // it has failed already
      this.#moveAside();
    });
  }

  #moveAside(): void {
    const { fs, dir } = this.#options;
    this.#isDamaged = false;
    fs.removeFolder(`${dir}_bak`);
    fs.rename(dir, `${dir}_bak`);
    fs.syncFolder(dir.slice(0, dir.lastIndexOf('/')));
  }

  /** Whether other mnodes may have what cannot be read here. */
  #isReplaceable(error: unknown): boolean {
    const { mnodes, dnodeId } = this.#options;
    return error instanceof CorruptionError && mnodes().some((id) => id !== dnodeId());
  }

  #noteDamage(error: unknown): void {
    this.#isDamaged = true;
    this.#failed = undefined;
    this.#options.logger.error(
      'MND',
      `the mnode is out of service: ${String(error)}; it will be resynchronized from the other mnodes. If they have no master, stop taosd and try taosd --repair`,
    );
  }

  #reopen(mnode: Mnode): void {
    const { logger, onMaster, dnodeId } = this.#options;
    logger.error('MND', `reopening the mnode: ${String(mnode.failure)}`);
    this.#failed = mnode.report();
    this.#inTurn('is reopened', async () => {
      this.#mnode = undefined;
      onMaster(undefined);
      await mnode.close().catch(() => undefined); // it has failed already
      while (!this.#isClosed) {
        try {
          await this.open(dnodeId());
          this.#failed = undefined;
          return;
        } catch (error) {
          if (this.#isReplaceable(error)) return this.#noteDamage(error);
          logger.error('MND', `the mnode cannot be opened: ${String(error)}`);
          await new Promise((resolve) => setTimeout(resolve, REOPEN_MS));
        }
      }
    });
  }

  #inTurn(what: string, work: () => Promise<void>): void {
    const { logger } = this.#options;
    this.#isTurning = true;
    this.#turn = work()
      .then(() => logger.info('MND', `the mnode of this dnode ${what}`))
      .catch((error: unknown) => logger.error('MND', `the mnode ${what}: ${String(error)}`))
      .finally(() => (this.#isTurning = false));
  }
}
