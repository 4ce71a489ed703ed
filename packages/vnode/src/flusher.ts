import type { Clock, DbOptions } from '@tdnode/common';
import type { Replica } from '@tdnode/sync';
import type { Store } from '@tdnode/tsdb';
import type { RetainedLog } from './feed/retained-log.ts';
import type { VnodeHealer } from './heal/vnode-healer.ts';
import type { MetaStore } from './meta/meta-store.ts';
import type { UndoLog } from './undo/undo-log.ts';

/** How long `tick` does nothing after a disk error. */
const RETRY_MS = 1000;
/**
 * In a database with a size limit, a flush is due when the WAL of unflushed rows exceeds this
 * fraction of the vnode's share of the limit (`sizeShare`).
 */
const LIMITED_WAL_SHARE = 1 / 25;
const MIN_LIMITED_WAL_BYTES = 256 * 1024;

/**
 * The parts of a vnode that a flush uses. `store` and `metaStore` are replaced when the vnode
 * reopens its files.
 */
export interface FlushHost {
  readonly clock: Clock;
  readonly options: DbOptions;
  readonly store: Store;
  readonly metaStore: MetaStore;
  readonly replica: Replica;
  readonly log: RetainedLog;
  readonly healer: VnodeHealer;
  readonly undo: UndoLog;
  readonly appliedVersion: number;
  hasWork: boolean;
}

/**
 * - `idle`: no memtable is frozen.
 * - `waiting`: a memtable is frozen, but the store may not write it yet.
 * - `writing`: the store writes the frozen memtable in its time slices.
 */
export type FlushState = 'idle' | 'waiting' | 'writing';

/**
 * The state machine that moves a vnode's memtable into segment files and then trims the WAL.
 *
 *     idle ──freeze──▶ waiting ──release──▶ writing ──complete──▶ idle
 *                         ▲                    │
 *                         └── delete or drop ──┘
 *
 * Segment files cannot be rolled back, but a new leader can replace WAL records until a majority
 * has synced them. So a frozen memtable waits until all of its records are final. A delete or a
 * drop that removes rows from the frozen memtable would become permanent with its files, so it
 * makes the flush wait again. A sole replica never rolls back and does not wait for a majority.
 *
 * The table metadata and the undo log are saved before the store may write the memtable, and the WAL
 * is trimmed only after the store has finished. A crash at any point therefore leaves every record
 * in the files or in the WAL.
 */
export class Flusher {
  readonly #host: FlushHost;
  /** The version that the current flush covers; 0 while idle. */
  #version = 0;
  /** Whether the current flush has started its background sync of the WAL. */
  #hasStartedSync = false;
  /** The highest version that a caller of `request` waits for. */
  #requestedVersion = 0;
  /** Monotonic ms before which `tick` does nothing. */
  #retryAt = -Infinity;
  #needsWalTrim = false;

  constructor(host: FlushHost) {
    this.#host = host;
  }

  /**
   * Derived from the store's versions instead of being kept here, because the store itself returns
   * a flush to `waiting` when a drop or an expiry raises its `flushRequiredVersion`.
   */
  get state(): FlushState {
    if (this.#version === 0) return 'idle';
    const { store } = this.#host;
    return store.flushRequiredVersion > store.flushPermittedVersion ? 'waiting' : 'writing';
  }

  /** Whether a flush has completed since the WAL was last trimmed. The next `tick` trims it. */
  get needsWalTrim(): boolean {
    return this.#needsWalTrim;
  }

  /**
   * Whether `request` would start a flush: there are new records, the replica has not failed, and
   * no flush is running or requested.
   */
  get canStart(): boolean {
    const { store, appliedVersion, replica } = this.#host;
    const isIdle = this.state === 'idle' && this.#requestedVersion <= store.flushedVersion;
    return isIdle && appliedVersion > store.flushedVersion && replica.failure === undefined;
  }

  /** Whether memory holds the only copy of some records, so that a reopen would lose them. */
  get holdsOnlyCopy(): boolean {
    const { store, appliedVersion } = this.#host;
    return this.#hasLostWal && (this.#needsWalTrim || store.flushedVersion < appliedVersion);
  }

  /** Forgets the current flush and all requests, because the store is about to be closed. */
  cancel(): void {
    this.#version = 0;
    this.#requestedVersion = 0;
  }

  /**
   * Withdraws the store's permission to write versions above the flushed one, so that the next
   * flush must wait until its own records are final. A sole replica gets a limit of Infinity, which
   * tells the store that nothing will be rolled back.
   */
  resetLimit(): void {
    const { store, replica } = this.#host;
    store.flushPermittedVersion = replica.isAlone ? Infinity : store.flushedVersion;
  }

  /** Makes `tick` flush until the files cover `version`, or the applied version if that is lower. */
  request(version: number): void {
    const reachable = Math.min(version, this.#host.appliedVersion);
    this.#requestedVersion = Math.max(this.#requestedVersion, reachable);
  }

  /**
   * Trims the WAL if that is due, and takes the state machine's next transition if it can. Throws
   * disk errors.
   */
  tick(now: number): void {
    if (now < this.#retryAt) return;
    const { log, store } = this.#host;
    if (this.#needsWalTrim || log.isTrimDue(now, store.flushedVersion)) this.#trimWal();
    switch (this.state) {
      case 'idle':
        if (this.#isDue) this.#freeze();
        return;
      case 'waiting':
        return this.#tryRelease();
      case 'writing':
        return; // ends in `afterSlice`
    }
  }

  /** Called after each time slice of the store, which may have finished the flush. */
  afterSlice(): void {
    if (this.state !== 'idle' && this.#host.store.flushedVersion >= this.#version) this.#complete();
  }

  /** Flushes synchronously, as far as the records are final, and trims the WAL. Throws disk errors. */
  flushNow(): void {
    if (this.#host.replica.failure !== undefined && !this.#hasLostWal) return;
    this.#tryFinish();
    if (this.state === 'idle') {
      this.#freeze();
      this.#tryFinish();
    }
    if (this.#needsWalTrim) this.#trimWal();
    // A shutdown follows, which would abandon the checkpoint that shortens the next start.
    this.#host.metaStore.runSlice(Infinity);
  }

  get #isDue(): boolean {
    const { store, replica, healer } = this.#host;
    const isForRepair = this.holdsOnlyCopy || replica.needsFlushForDamage || healer.needsFlush;
    const isRequested = store.flushedVersion < this.#requestedVersion;
    const isFull = store.wantsFlush() || this.#hasManyChanges || this.#hasLargeWal;
    return isForRepair || isRequested || isFull;
  }

  /**
   * Whether a size limit calls for a flush, because rows take several times as much space in the
   * WAL as in segment files.
   */
  get #hasLargeWal(): boolean {
    const { log, store, options } = this.#host;
    if (options.sizeShare === undefined) return false;
    const maxBytes = Math.max(MIN_LIMITED_WAL_BYTES, options.sizeShare * LIMITED_WAL_SHARE);
    const flushed = log.flushedPieces(store.flushedVersion);
    const unflushedBytes = flushed.reduce((rest, { bytes }) => rest - bytes, log.sizeBytes);
    // `unflushedBytes` includes flushed records that share a WAL file with unflushed ones. The test
    // of the memtable keeps those from causing one flush after another.
    return unflushedBytes > maxBytes && store.memoryBytes > maxBytes / 4;
  }

  /**
   * Whether the unsaved table changes call for a flush. If the memtable has rows, they do only once
   * both together exceed its budget. An earlier flush while tables are being created would write
   * one row for each, which compactions then have to join.
   */
  get #hasManyChanges(): boolean {
    const { store, metaStore } = this.#host;
    if (!metaStore.wantsSave) return false;
    return store.memoryBytes === 0 || store.memoryBytes + metaStore.pendingBytes > store.flushBytes;
  }

  /**
   * Whether the WAL of a sole replica has failed. Reads then continue from the memtable, which must
   * be flushed before the vnode can be reopened.
   */
  get #hasLostWal(): boolean {
    const { replica } = this.#host;
    return replica.isAlone && replica.logFailure !== undefined;
  }

  /**
   * Whether a sole replica must sync its WAL before the flush. If the files were ahead of the WAL
   * after a power failure, the restart would begin a new WAL and lose the retained records.
   */
  get #needsWalSync(): boolean {
    const { log, replica } = this.#host;
    const isRetained = log.hasLastingReader && !this.#hasLostWal;
    return isRetained && replica.isAlone && replica.syncedVersion < this.#version;
  }

  /**
   * From `idle` to `waiting`. If the records added no rows, the flush only advances the manifest's
   * version.
   */
  #freeze(): void {
    const { store, appliedVersion } = this.#host;
    store.flushPermittedVersion = store.flushedVersion;
    if (!store.beginFlush(appliedVersion)) return this.#complete();
    this.#version = appliedVersion;
    this.#hasStartedSync = false;
    this.#host.undo.seal();
    this.#tryRelease();
  }

  /**
   * From `waiting` to `writing` if the records are final; otherwise requests the WAL sync that is
   * still missing, from a majority or from a sole replica.
   */
  #tryRelease(): void {
    const { store, metaStore, replica } = this.#host;
    const required = store.flushRequiredVersion;
    if (replica.flushableVersion < required) return replica.requestFinal(required);
    if (this.#needsWalSync && !this.#hasStartedSync) {
      this.#hasStartedSync = true;
      replica.syncLater();
    }
    if (this.#needsWalSync || this.#host.undo.isSealing || metaStore.isCheckpointing) return;
    this.#delayTicksOnError(() => {
      replica.prepareFlush(this.#version);
      metaStore.save(this.#version);
    });
    store.flushPermittedVersion = required;
    this.#host.hasWork = true;
  }

  /** Runs the current flush to its end, unless its records can still be rolled back. */
  #tryFinish(): void {
    if (this.#version === 0) return;
    if (this.#needsWalSync) this.#host.replica.sync();
    this.#host.undo.finishSeal();
    this.#host.metaStore.runSlice(Infinity);
    if (this.state === 'waiting') this.#tryRelease();
    if (this.state === 'waiting') return;
    this.#host.store.finishFlush();
    this.#complete();
  }

  /** Back to `idle`. */
  #complete(): void {
    this.#version = 0;
    this.resetLimit();
    this.#needsWalTrim = true;
  }

  #trimWal(): void {
    this.#delayTicksOnError(() => {
      this.#host.replica.trimLog(this.#host.log.withdrawnBefore);
      this.#host.log.trimCopiedRecords();
    });
    this.#needsWalTrim = false;
  }

  /**
   * Runs `write`. If it throws, `tick` does nothing for `RETRY_MS`, so that a failing disk is not
   * retried on every tick.
   */
  #delayTicksOnError(write: () => void): void {
    this.#retryAt = this.#host.clock.monotonic() + RETRY_MS;
    write();
    this.#retryAt = -Infinity;
  }
}
