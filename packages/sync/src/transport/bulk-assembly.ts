import { MAX_BULK_FRAME_BYTES } from './limits.ts';
import { WireError, type BulkChunk } from './wire-message.ts';

/**
 * Reassembles bulk frames (snapshot data, which is sent in chunks at low priority), one frame at a
 * time and in the order sent.
 */
export class BulkAssembly {
  #vgId = 0;
  #frame: Uint8Array | undefined;
  #used = 0;

  /** Adds a chunk. After the last one, returns the complete frame in its own buffer. */
  add({ vgId, total, bytes }: BulkChunk): { vgId: number; bytes: Uint8Array } | undefined {
    if (total !== undefined) this.#begin(vgId, total);
    const frame = this.#frame;
    if (frame === undefined || vgId !== this.#vgId)
      throw new WireError('bulk fragment outside a bulk frame');
    if (this.#used + bytes.length > frame.length) throw new WireError('bulk frame too long');
    frame.set(bytes, this.#used);
    this.#used += bytes.length;
    if (this.#used < frame.length) return undefined;
    this.#frame = undefined;
    return { vgId, bytes: frame };
  }

  #begin(vgId: number, total: number): void {
    if (this.#frame !== undefined) throw new WireError('nested bulk frame');
    if (!Number.isInteger(total) || total < 0 || total > MAX_BULK_FRAME_BYTES)
      throw new WireError(`a bulk frame of ${total} bytes`);
    this.#vgId = vgId;
    this.#frame = new Uint8Array(total);
    this.#used = 0;
  }
}
