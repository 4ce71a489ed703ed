import type { VgId } from '@tdnode/common';
import { FrameRun, singleRun } from './frame-run.ts';

/** Frames up to this size carry no records that the replica would cache, so they share a buffer. */
const SMALL_FRAME_BYTES = 128;
const SHARED_BYTES = 4 * 1024;

/**
 * Collects the replication frames that other dnodes send to one engine, as runs in their order. A
 * frame with records gets a buffer of its exact size, because the replica caches that.
 */
export class IncomingFrames {
  readonly #sharedBuffer = new ArrayBuffer(SHARED_BYTES);
  #shared: FrameRun | undefined;
  #runs: Uint8Array<ArrayBuffer>[] = [];

  get isEmpty(): boolean {
    return this.#shared === undefined && this.#runs.length === 0;
  }

  /** Copies a frame. */
  add(vgId: VgId, bytes: Uint8Array): void {
    if (bytes.length <= SMALL_FRAME_BYTES) {
      this.#shared ??= new FrameRun(this.#sharedBuffer);
      this.#shared.add(vgId, [bytes]);
      return;
    }
    this.#sealShared();
    this.#runs.push(singleRun(vgId, [bytes]));
  }

  /** Removes and returns the runs, each in its own buffer. */
  take(): Uint8Array<ArrayBuffer>[] {
    this.#sealShared();
    const runs = this.#runs;
    this.#runs = [];
    return runs;
  }

  #sealShared(): void {
    if (this.#shared === undefined) return;
    this.#runs.push(this.#shared.take().slice());
    this.#shared = undefined;
  }
}
