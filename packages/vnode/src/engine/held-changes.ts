import type { VgId } from '@tdnode/common';
import { sequenceOf } from '@tdnode/contracts';
import { RECORD_HEADER_BYTES, recordBytes } from '@tdnode/wal';
import { outOfSequence } from '../meta/meta.ts';
import type { VnodeWrite } from '../vnode-write.ts';
import type { Vnode } from '../vnode.ts';
import type { Scheduler } from './port.ts';

/** How long changes wait for rows that do not come. No client waits for this. */
const HOLD_MS = 50;
/** More is logged without waiting for rows, because applying it blocks the engine. */
const MAX_HELD_BYTES = 256 * 1024;

/** The parts of the engine that `HeldChanges` uses. */
export interface HeldChangesHost {
  readonly scheduler: Scheduler;
  /** Executes the writes, or sets their errors. */
  run(vgId: VgId, writes: readonly VnodeWrite[]): void;
  /** Ends an iteration of the engine that a timer has begun. */
  endIteration(): void;
}

/** The payloads that one vnode holds. */
interface Held {
  readonly writes: VnodeWrite[];
  bytes: number;
  /** The number of their last change. */
  last: number;
  /** Resolves when a majority has synced them, and rejects if they fail. */
  readonly settled: PromiseWithResolvers<void>;
  cancelTimer: () => void;
}

/**
 * Keeps the mnode's changes that create tables out of the WAL until the rows of those tables
 * arrive, so that both share one append and one sync. See docs/internals/formats/change.md.
 *
 * The mnode relies on a held change as if it were applied. So the engine passes all writes through
 * `run`, and calls `release` before anything else that could miss the change.
 */
export class HeldChanges {
  readonly #host: HeldChangesHost;
  readonly #held = new Map<VgId, Held>();
  /** What each vnode has held last, which may have been logged since. */
  readonly #latest = new WeakMap<Vnode, Held>();

  constructor(host: HeldChangesHost) {
    this.#host = host;
  }

  /** Serves `vnode.holdChanges`. Throws unless the payload follows the vnode's last change. */
  hold(vnode: Vnode, payload: Uint8Array): void {
    const { vgId } = vnode.config;
    const { after, last } = sequenceOf(payload);
    const earlier = this.#held.get(vgId);
    const position = earlier?.last ?? vnode.meta.lastChange;
    if (after !== position) throw outOfSequence(after, position);

    const held = earlier ?? this.#begin(vnode);
    held.writes.push(changeWrite(payload));
    held.bytes += payload.length;
    held.last = last;
    if (held.bytes <= MAX_HELD_BYTES) return;
    // The response goes first, so that the writer can encode its rows meanwhile.
    held.cancelTimer();
    held.cancelTimer = this.#releaseAfter(0, vgId);
  }

  /** Serves `vnode.confirmChanges`. */
  async confirm(vnode: Vnode): Promise<number> {
    const held = this.#latest.get(vnode);
    if (held === undefined) return 0;
    await held.settled.promise;
    return held.last;
  }

  /** Executes writes, in one batch with the changes that their vnode holds. */
  run(vgId: VgId, writes: readonly VnodeWrite[]): void {
    const held = this.#held.get(vgId);
    if (held === undefined) return this.#host.run(vgId, writes);
    this.#held.delete(vgId);
    held.cancelTimer();
    const changes = held.writes.splice(0);
    this.#host.run(vgId, [...changes, ...writes]);

    // The last payload stands for all, since it is refused if one before it was.
    const last = changes.at(-1)!;
    const settle = (): void => {
      if (last.error === undefined) held.settled.resolve();
      else held.settled.reject(last.error);
    };
    if (last.isWaiting) last.onSettled = settle;
    else settle();
  }

  /** Logs and applies the changes that a vnode holds, if any. */
  release(vgId: VgId): void {
    if (this.#held.has(vgId)) this.run(vgId, []);
  }

  releaseAll(): void {
    for (const vgId of this.#held.keys()) this.release(vgId);
  }

  #begin(vnode: Vnode): Held {
    const { vgId } = vnode.config;
    const settled = Promise.withResolvers<void>();
    // Only `confirm` reports a failure. An mnode that never calls it queries the vnode's number.
    settled.promise.catch(() => {});
    const cancelTimer = this.#releaseAfter(HOLD_MS, vgId);
    const held: Held = { writes: [], bytes: 0, last: 0, settled, cancelTimer };
    this.#held.set(vgId, held);
    this.#latest.set(vnode, held);
    return held;
  }

  #releaseAfter(ms: number, vgId: VgId): () => void {
    return this.#host.scheduler.later(ms, () => {
      this.release(vgId);
      this.#host.endIteration();
    });
  }
}

/** A write that came in no batch, and so gets no response of its own. */
function changeWrite(payload: Uint8Array): VnodeWrite {
  const bytes = new Uint8Array(recordBytes(payload.length));
  bytes.set(payload, RECORD_HEADER_BYTES);
  return {
    kind: 'change',
    bytes,
    at: 0,
    length: payload.length,
    version: 0,
    error: undefined,
    isWaiting: false,
    isPosted: false,
    batchId: 0,
    index: 0,
  };
}
