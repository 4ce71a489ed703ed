import type { VgId } from '@tdnode/common';
import { FrameRun, singleRun } from './frame-run.ts';

/**
 * Frames up to this size share a run, because a message between threads costs far more for each
 * buffer than for each byte. A larger frame gets its own, which saves a copy.
 */
const SMALL_FRAME_BYTES = 16 * 1024;
/** The most bytes of frames in a shared run. A replica that caches one frame holds them all. */
const SHARED_BYTES = 64 * 1024;

/**
 * Collects the replication frames that other dnodes send to one engine, as runs in their order.
 * Each run has a buffer of its exact size.
 */
export class IncomingFrames {
  /** Where shared runs are built. A dnode without peers never needs it. */
  #scratch: ArrayBuffer | undefined;
  #shared: FrameRun | undefined;
  #runs: Uint8Array<ArrayBuffer>[] = [];

  get isEmpty(): boolean {
    return this.#shared === undefined && this.#runs.length === 0;
  }

  /** Copies a frame. */
  add(vgId: VgId, bytes: Uint8Array): void {
    if (bytes.length > SMALL_FRAME_BYTES) {
      this.#sealShared();
      this.#runs.push(singleRun(vgId, [bytes]));
      return;
    }
    if (this.#shared?.fits(bytes.length) === false) this.#sealShared();
    this.#scratch ??= new ArrayBuffer(SHARED_BYTES);
    this.#shared ??= new FrameRun(this.#scratch);
    this.#shared.add(vgId, [bytes]);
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
