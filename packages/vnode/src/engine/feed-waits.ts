import { ErrorCode, TaosError, type VgId } from '@tdnode/common';
import { OLDEST_OFFSET, type FeedRequest } from '@tdnode/contracts';
import type { Vnode } from '../vnode.ts';
import type { PendingRead } from './pending-read.ts';
import type { Scheduler } from './port.ts';

/**
 * How long a read waits for a majority to sync the WAL before it fails. It does not apply to reads
 * of rows, which have their own `waitMs`.
 */
const SYNC_WAIT_MS = 10_000;

/** The parts of the engine that `FeedWaits` uses. */
export interface FeedWaitHost {
  readonly scheduler: Scheduler;
  find(vgId: VgId): Vnode | undefined;
  requestFinal(vnode: Vnode, version: number): void;
  /** Sends pending messages and calls `settle`. */
  endIteration(): void;
}

interface Wait {
  readonly read: PendingRead;
  /** The read starts when this version is final. */
  readonly version: number;
  /** Whether the read starts at its deadline instead of failing, and then may return no records. */
  readonly mayBeEmpty: boolean;
  readonly cancelTimer: () => void;
  hasRequestedSync: boolean;
  isOverdue: boolean;
}

/**
 * The change feed reads of one engine that wait for records to be written, or synced by a majority.
 * A waiting read triggers that sync.
 */
export class FeedWaits {
  readonly #host: FeedWaitHost;
  readonly #waits = new Set<Wait>();

  constructor(host: FeedWaitHost) {
    this.#host = host;
  }

  /**
   * Queues a read on a leader. A read of rows waits until `awaitedVersion` is final, and other reads
   * until all records that are in the WAL now are.
   */
  add(read: PendingRead, request: FeedRequest, vnode: Vnode): void {
    const { selection, waitMs } = request;
    const mayBeEmpty = selection.kind === 'rows' || selection.kind === 'database';
    const version = mayBeEmpty ? awaitedVersion(request, vnode) : vnode.replica.lastVersion;
    const cancelTimer = this.#host.scheduler.later(mayBeEmpty ? waitMs : SYNC_WAIT_MS, () => {
      wait.isOverdue = true;
      this.#host.endIteration();
    });
    const wait: Wait = {
      read,
      version,
      mayBeEmpty,
      cancelTimer,
      hasRequestedSync: false,
      isOverdue: false,
    };
    this.#waits.add(wait);
  }

  /** Removes the reads whose readers are gone. */
  cancel(isGone: (read: PendingRead) => boolean): void {
    for (const wait of this.#waits) if (isGone(wait.read)) this.#remove(wait);
  }

  /**
   * Asks the replicas to sync the WAL for each waiting read whose record has been written, once per
   * read. Must be called after writes and before the WALs are persisted.
   */
  requestSyncs(): void {
    for (const wait of this.#waits) {
      const vnode = wait.hasRequestedSync ? undefined : this.#host.find(wait.read.vgId);
      if (vnode?.replica.role !== 'master' || vnode.replica.lastVersion < wait.version) continue;
      wait.hasRequestedSync = true;
      this.#host.requestFinal(vnode, vnode.replica.lastVersion);
    }
  }

  /** Starts the reads that are ready, and rejects those that timed out or lost their leader. */
  settle(): void {
    const host = this.#host;
    for (const wait of this.#waits) {
      const { read, version, isOverdue, mayBeEmpty } = wait;
      const vnode = host.find(read.vgId);
      const isLeader = vnode?.replica.role === 'master';
      const isReady =
        isLeader && (vnode.replica.finalVersion >= version || (isOverdue && mayBeEmpty));
      if (isLeader && !isReady && !isOverdue) continue;
      this.#remove(wait);
      if (isReady) read.start();
      else if (isLeader) read.refuse(notSynced(read.vgId));
      else read.refuse(vnode?.redirect() ?? new TaosError(ErrorCode.VND_INVALID_VGROUP_ID));
    }
  }

  /** Rejects all waiting reads at shutdown. */
  close(): void {
    for (const wait of this.#waits) {
      this.#remove(wait);
      wait.read.refuse(new TaosError(ErrorCode.VND_IS_CLOSING));
    }
  }

  #remove(wait: Wait): void {
    wait.cancelTimer();
    this.#waits.delete(wait);
  }
}

/**
 * Returns the version that a read of rows waits for: that of its first record, or 0 if it is known
 * to be refused. Its history can be checked only once the record before it is final.
 */
function awaitedVersion({ from, history }: FeedRequest, { replica, proofs }: Vnode): number {
  if (from === OLDEST_OFFSET || from > replica.lastVersion + 1) return 0;
  // A read whose records are already final need not wait. It checks `history` itself, and can load
  // the record for that without blocking.
  if (history === undefined || from <= replica.finalVersion) return from;
  if (replica.finalVersion < from - 1) return from - 1;
  return proofs.contradicts(from, history) ? 0 : from;
}

function notSynced(vgId: number): TaosError {
  return new TaosError(ErrorCode.VND_NOT_SYNCED, undefined, {
    detail: `a majority of vgroup ${vgId} has not synced its WAL after ${SYNC_WAIT_MS / 1000} s`,
  });
}
