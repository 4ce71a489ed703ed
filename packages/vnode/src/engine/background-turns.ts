/**
 * Which vnodes of an engine get time for background work. A running flush or compaction holds megabytes of buffers, and one thread
 * gains nothing from running many, so only a few run at once and the others queue in the order of their arrival.
 */

/** Two of each kind, so that one long job does not hold up all short ones. */
const FLUSHES = 2;
const REWRITES = 2;

/** A vnode, as far as its background work is concerned. */
export interface BackgroundWorker {
  readonly hasWork: boolean;
  readonly isFlushing: boolean;
  /** Whether a compaction, or another job that is not a flush, has begun. */
  readonly isRewriting: boolean;
}

/** Gives a vnode one time slice, in which it may begin a rewrite only if `mayRewrite`. */
export type RunSlice<Vnode> = (vnode: Vnode, mayRewrite: boolean) => void;

/** The queues of one engine. */
export class BackgroundTurns<Vnode extends BackgroundWorker> {
  readonly #flushes = new Set<Vnode>();
  /** Vnodes that have not been allowed to look for a rewrite. */
  readonly #rewrites = new Set<Vnode>();

  /** Gives a slice to each of the open `vnodes` whose turn it is. */
  run(vnodes: readonly Vnode[], runSlice: RunSlice<Vnode>): void {
    const flushing = this.#firstFlushes(vnodes);
    let rewrites = countRewrites(vnodes);
    for (const vnode of vnodes) {
      if (!vnode.hasWork || (vnode.isFlushing && !flushing.includes(vnode))) continue;
      const mayRewrite = !vnode.isRewriting && rewrites < REWRITES && this.#rewrites.size === 0;
      runSlice(vnode, mayRewrite);
      if (mayRewrite) rewrites += Number(vnode.isRewriting);
      else if (!vnode.isRewriting) this.#rewrites.add(vnode);
    }
    if (this.#rewrites.size > 0) this.#startRewrites(vnodes, runSlice);
  }

  #firstFlushes(vnodes: readonly Vnode[]): Vnode[] {
    for (const vnode of vnodes) if (vnode.isFlushing) this.#flushes.add(vnode);
    const first: Vnode[] = [];
    for (const vnode of this.#flushes) {
      if (!vnode.isFlushing || !vnodes.includes(vnode)) this.#flushes.delete(vnode);
      else if (first.push(vnode) === FLUSHES) break;
    }
    return first;
  }

  #startRewrites(vnodes: readonly Vnode[], runSlice: RunSlice<Vnode>): void {
    let rewrites = countRewrites(vnodes);
    for (const vnode of this.#rewrites) {
      if (rewrites >= REWRITES) return;
      this.#rewrites.delete(vnode);
      // One that flushes queues again afterwards.
      if (vnode.isFlushing || !vnodes.includes(vnode)) continue;
      runSlice(vnode, true);
      rewrites += Number(vnode.isRewriting);
    }
  }
}

/** A rewrite that is stuck, behind a flush that waits for other replicas, takes no place. */
function countRewrites(vnodes: readonly BackgroundWorker[]): number {
  let count = 0;
  for (const { hasWork, isRewriting } of vnodes) if (hasWork && isRewriting) count++;
  return count;
}
