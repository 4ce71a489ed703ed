import type { VgId } from '@tdnode/common';
import type { SendLane } from '@tdnode/sync';
import { FrameRun, singleRun, visitFrames } from './frame-run.ts';
import { MIN_TRANSFER_BYTES, type SentRun } from './protocol.ts';

/** Maximum number of buffers kept for reuse. */
const KEPT_BUFFERS = 8;
/** Larger buffers are not kept. */
const KEPT_BYTES = 1024 * 1024;
/**
 * A run (a buffer of consecutive frames) is closed when it reaches this size, and the next frame
 * starts a new one.
 */
const RUN_BYTES = 256 * 1024;

/** Sends frames to other dnodes directly, instead of through the main thread. */
export interface FrameShortcut {
  /** Whether `send` may take any frame for that dnode. */
  isOffered(peer: number): boolean;
  /** Copies a frame, or returns false if the main thread must send it. */
  send(peer: number, vgId: VgId, bytes: Uint8Array, lane: 'live' | 'lazy'): boolean;
  /** Called after the last frame of an iteration. */
  flush(): void;
}

interface OpenRun {
  readonly run: FrameRun;
  isLazy: boolean;
}

/**
 * Collects the frames that an engine's replicas send during one iteration. A frame's lane is `live`
 * for ordinary Raft messages, `lazy` for those that may wait briefly, or `bulk` for file transfers.
 * Live and lazy frames share one run per peer. The main thread returns a large run's buffer for reuse,
 * because allocating buffers that move between threads triggers garbage collections. Each bulk
 * frame gets its own run.
 */
export class OutgoingFrames {
  readonly #open = new Map<number, OpenRun>();
  #runs: SentRun[] = [];
  readonly #spare: ArrayBuffer[] = [];

  get isEmpty(): boolean {
    return this.#runs.length === 0 && this.#open.size === 0;
  }

  /** Copies a frame. */
  add(vgId: VgId, peer: number, parts: readonly Uint8Array[], lane: SendLane): void {
    if (lane === 'bulk') {
      this.#runs.push([peer, lane, singleRun(vgId, parts)]);
      return;
    }
    let open = this.#open.get(peer);
    if (open === undefined)
      this.#open.set(peer, (open = { run: new FrameRun(this.#spare.pop()), isLazy: true }));
    open.run.add(vgId, parts);
    open.isLazy &&= lane === 'lazy';
    if (open.run.length >= RUN_BYTES) this.#seal(peer, open);
  }

  /** Removes and returns all runs, in order per peer and lane. */
  take(): readonly SentRun[] {
    for (const [peer, open] of this.#open) this.#seal(peer, open);
    const runs = this.#runs;
    this.#runs = [];
    return runs;
  }

  /**
   * Like `take`, but first sends what `shortcut` accepts. Files are not offered to it, because the
   * main thread limits their rate for the whole dnode.
   */
  takeRest(shortcut: FrameShortcut): readonly SentRun[] {
    if (this.isEmpty) return [];
    for (const sent of this.take()) {
      const [peer, lane, run] = sent;
      if (lane === 'bulk' || !shortcut.isOffered(peer)) {
        this.#runs.push(sent);
        continue;
      }
      visitFrames(run, (vgId, bytes) => {
        if (!shortcut.send(peer, vgId, bytes, lane)) this.add(vgId, peer, [bytes], lane);
      });
      if (run.length >= MIN_TRANSFER_BYTES) this.recycle([run.buffer]);
    }
    shortcut.flush();
    return this.take();
  }

  /** Keeps the buffers of transmitted runs for reuse. */
  recycle(buffers: readonly ArrayBuffer[]): void {
    for (const buffer of buffers) {
      const isReusable = buffer.byteLength <= KEPT_BYTES && this.#spare.length < KEPT_BUFFERS;
      if (isReusable) this.#spare.push(buffer);
    }
  }

  #seal(peer: number, { run, isLazy }: OpenRun): void {
    const bytes = run.take();
    const isCopied = bytes.length < MIN_TRANSFER_BYTES;
    this.#runs.push([peer, isLazy ? 'lazy' : 'live', isCopied ? bytes.slice() : bytes]);
    if (isCopied) this.#spare.push(bytes.buffer);
    this.#open.delete(peer);
  }
}
