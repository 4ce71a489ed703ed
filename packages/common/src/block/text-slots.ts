import { copyBytes } from '../bytes/copy-bytes.ts';
import { isNullString, type StrVector } from './vector.ts';

/** The length of a slot that has no string. */
const NULL_LENGTH = -1;

/** One replaceable string per slot, all in one buffer. A slot is NULL until it is set. */
export class TextSlots {
  #starts = new Uint32Array(0);
  #lengths = new Int32Array(0);
  #bytes = new Uint8Array(0);
  /** The bytes that are in use, and the end of the last that were written. */
  #liveBytes = 0;
  #end = 0;

  get byteSize(): number {
    return this.#bytes.length + this.#starts.byteLength + this.#lengths.byteLength;
  }

  /** 0 for NULL. */
  lengthOf(slot: number): number {
    return slot < this.#lengths.length ? Math.max(0, this.#lengths[slot]!) : 0;
  }

  /** A view of a slot's string, valid until the next change. */
  view(slot: number): Uint8Array {
    const start = this.#starts[slot]!;
    return this.#bytes.subarray(start, start + this.lengthOf(slot));
  }

  /** Copies a row of a vector. */
  set(slot: number, vector: StrVector, row: number): void {
    const room = this.lengthOf(slot);
    this.clear(slot);
    if (isNullString(vector, row)) return;
    if (slot >= this.#lengths.length) this.#addSlots(slot + 1);
    const from = vector.offsets[row]!;
    const length = vector.offsets[row + 1]! - from;
    if (length > room) {
      if (this.#end + length > this.#bytes.length) this.#repack(length);
      this.#starts[slot] = this.#end;
      this.#end += length;
    }
    copyBytes(vector.bytes, from, length, this.#bytes, this.#starts[slot]!);
    this.#lengths[slot] = length;
    this.#liveBytes += length;
  }

  /** Sets a slot to NULL. */
  clear(slot: number): void {
    if (slot >= this.#lengths.length) return;
    this.#liveBytes -= this.lengthOf(slot);
    this.#lengths[slot] = NULL_LENGTH;
  }

  /** Copies the first `rows` slots, or the listed ones, to a vector. A negative slot gives NULL. */
  toVector(rows: number, slots?: Int32Array): StrVector {
    const lengths = this.#lengths;
    const offsets = new Uint32Array(rows + 1);
    const nulls = new Uint8Array((rows + 7) >> 3);
    let nullCount = 0;
    for (let row = 0, end = 0; row < rows; row++) {
      const slot = slots === undefined ? row : slots[row]!;
      if (slot >= 0 && slot < lengths.length && lengths[slot] !== NULL_LENGTH)
        end += lengths[slot]!;
      else {
        nulls[row >> 3]! |= 1 << (row & 7);
        nullCount++;
      }
      offsets[row + 1] = end;
    }
    const bytes = new Uint8Array(offsets[rows]!);
    for (let row = 0; row < rows; row++) {
      const length = offsets[row + 1]! - offsets[row]!;
      if (length === 0) continue;
      copyBytes(
        this.#bytes,
        this.#starts[slots === undefined ? row : slots[row]!]!,
        length,
        bytes,
        offsets[row]!,
      );
    }
    return { kind: 'str', offsets, bytes, nulls: nullCount > 0 ? nulls : undefined, nullCount };
  }

  #addSlots(count: number): void {
    const length = Math.max(count, Math.ceil(this.#lengths.length * 1.5));
    const starts = new Uint32Array(length);
    const lengths = new Int32Array(length).fill(NULL_LENGTH);
    starts.set(this.#starts);
    lengths.set(this.#lengths);
    this.#starts = starts;
    this.#lengths = lengths;
  }

  /**
   * Moves the strings to a new buffer, without the gaps. The buffer gets spare room that grows with
   * the bytes and the slots, so the cost of this pass is amortized over later writes.
   */
  #repack(extra: number): void {
    const starts = this.#starts;
    const lengths = this.#lengths;
    const bytes = new Uint8Array(Math.ceil(1.5 * (this.#liveBytes + extra)) + lengths.length);
    let end = 0;
    for (let slot = 0; slot < lengths.length; slot++) {
      if (lengths[slot]! <= 0) continue;
      copyBytes(this.#bytes, starts[slot]!, lengths[slot]!, bytes, end);
      starts[slot] = end;
      end += lengths[slot]!;
    }
    this.#bytes = bytes;
    this.#end = end;
  }
}
