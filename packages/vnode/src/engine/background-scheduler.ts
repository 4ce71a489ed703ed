/** Concurrent jobs of each kind. Two, so that one long job does not block all short ones. */
const MAX_FLUSHES = 2;
const MAX_REWRITES = 2;

/** The part of a vnode that the background scheduler looks at. */
export interface BackgroundWorker {
  readonly hasWork: boolean;
  /** Whether its flush or rewrite waits for the disk. It keeps its place meanwhile. */
  readonly isParked: boolean;
  readonly isFlushing: boolean;
  /** Whether a rewrite (a compaction, or any other job that is not a flush) is in progress. */
  readonly isRewriting: boolean;
}

/**
 * Gives a vnode one time slice, in which it may start a rewrite (see `isRewriting`) only if
 * `mayCompact` is set.
 */
export type RunSlice<Vnode> = (vnode: Vnode, mayCompact: boolean) => void;

/**
 * Decides which vnodes of an engine get time for background work. A running flush or compaction
 * holds megabytes of buffers, and one thread gains nothing from running many, so only a few run at
 * once and the others wait in FIFO order.
 */
export class BackgroundScheduler<Vnode extends BackgroundWorker> {
  readonly #flushQueue = new Set<Vnode>();
  /** Vnodes that wait for permission to start a rewrite, in FIFO order. */
  readonly #rewriteQueue = new Set<Vnode>();

  /**
   * Gives a time slice to each of the open `vnodes` that has work and is not queued behind other
   * flushes.
   */
  run(vnodes: readonly Vnode[], runSlice: RunSlice<Vnode>): void {
    const flushing = this.#firstFlushes(vnodes);
    let rewrites = countRewrites(vnodes);
    for (const vnode of vnodes) {
      if (!vnode.hasWork || (vnode.isFlushing && !flushing.includes(vnode))) continue;
      const mayCompact =
        !vnode.isRewriting && rewrites < MAX_REWRITES && this.#rewriteQueue.size === 0;
      runSlice(vnode, mayCompact);
      if (mayCompact) rewrites += Number(vnode.isRewriting);
      else if (!vnode.isRewriting) this.#rewriteQueue.add(vnode);
    }
    if (this.#rewriteQueue.size > 0) this.#startRewrites(vnodes, runSlice);
  }

  #firstFlushes(vnodes: readonly Vnode[]): Vnode[] {
    for (const vnode of vnodes) if (vnode.isFlushing) this.#flushQueue.add(vnode);
    const first: Vnode[] = [];
    for (const vnode of this.#flushQueue) {
      if (!vnode.isFlushing || !vnodes.includes(vnode)) this.#flushQueue.delete(vnode);
      else if (first.push(vnode) === MAX_FLUSHES) break;
    }
    return first;
  }

  #startRewrites(vnodes: readonly Vnode[], runSlice: RunSlice<Vnode>): void {
    let rewrites = countRewrites(vnodes);
    for (const vnode of this.#rewriteQueue) {
      if (rewrites >= MAX_REWRITES) return;
      this.#rewriteQueue.delete(vnode);
      // A flushing vnode loses its place; `run` queues it again if it still has work.
      if (vnode.isFlushing || !vnodes.includes(vnode)) continue;
      runSlice(vnode, true);
      rewrites += Number(vnode.isRewriting);
    }
  }
}

/**
 * Counts running rewrites. A vnode that has no work and is not parked does not count: its rewrite
 * is stalled behind a flush that waits for other replicas.
 */
function countRewrites(vnodes: readonly BackgroundWorker[]): number {
  let count = 0;
  for (const { hasWork, isParked, isRewriting } of vnodes)
    if ((hasWork || isParked) && isRewriting) count++;
  return count;
}
