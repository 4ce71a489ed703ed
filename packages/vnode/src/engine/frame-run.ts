/**
 * A run packs replication frames (messages between replicas) into one buffer, so that many frames
 * pass between threads in one transfer. Each frame is `u32` vgId, `u32` length, the bytes, and zero
 * padding to a multiple of 8, which keeps frames aligned.
 */
import { assert, type VgId } from '@tdnode/common';

const HEADER_BYTES = 8;

/** Initial size of a run's buffer. */
const INITIAL_BYTES = 4096;

/** Builds a run in a buffer that grows as needed. */
export class FrameRun {
  #bytes: Uint8Array<ArrayBuffer>;
  #view: DataView;
  #end = 0;

  /** Reuses `buffer`, overwriting its content. */
  constructor(buffer: ArrayBuffer = new ArrayBuffer(INITIAL_BYTES)) {
    this.#bytes = new Uint8Array(buffer);
    this.#view = new DataView(buffer);
  }

  /** Bytes written. */
  get length(): number {
    return this.#end;
  }

  /** Whether a frame of this length can be added without a larger buffer. */
  fits(length: number): boolean {
    return this.#end + frameBytes(length) <= this.#bytes.length;
  }

  /** Appends one frame, the concatenation of `parts`. */
  add(vgId: VgId, parts: readonly Uint8Array[]): void {
    let length = 0;
    for (const part of parts) length += part.length;
    let at = this.#end;
    this.#end = at + frameBytes(length);
    if (this.#end > this.#bytes.length) this.#grow(at);
    this.#view.setUint32(at, vgId, true);
    this.#view.setUint32(at + 4, length, true);
    at += HEADER_BYTES;
    for (const part of parts) {
      this.#bytes.set(part, at);
      at += part.length;
    }
    if (at < this.#end) this.#bytes.fill(0, at, this.#end);
  }

  /** Returns the run as a view of a possibly larger buffer. No frame may be added afterwards. */
  take(): Uint8Array<ArrayBuffer> {
    return this.#bytes.subarray(0, this.#end);
  }

  #grow(used: number): void {
    const grown = new Uint8Array(Math.max(this.#end, this.#bytes.length * 2));
    grown.set(this.#bytes.subarray(0, used));
    this.#bytes = grown;
    this.#view = new DataView(grown.buffer);
  }
}

/**
 * Builds a run of one frame in an exactly sized buffer, so that retaining the frame wastes no
 * memory.
 */
export function singleRun(vgId: VgId, parts: readonly Uint8Array[]): Uint8Array<ArrayBuffer> {
  let length = 0;
  for (const part of parts) length += part.length;
  const run = new FrameRun(new ArrayBuffer(frameBytes(length)));
  run.add(vgId, parts);
  return run.take();
}

/** Calls `visit` with each frame, as a view into the run. */
export function visitFrames(
  run: Uint8Array<ArrayBuffer>,
  visit: (vgId: VgId, bytes: Uint8Array<ArrayBuffer>) => void,
): void {
  const view = new DataView(run.buffer, run.byteOffset, run.length);
  for (let at = 0; at < run.length;) {
    const length = view.getUint32(at + 4, true);
    const begin = at + HEADER_BYTES;
    assert(begin + length <= run.length, 'a frame must end within its run');
    visit(view.getUint32(at, true) as VgId, run.subarray(begin, begin + length));
    at += frameBytes(length);
  }
}

function frameBytes(length: number): number {
  return HEADER_BYTES + ((length + 7) & ~7);
}
