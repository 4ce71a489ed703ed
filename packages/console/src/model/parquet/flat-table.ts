const OFFSET_BYTES = 4;
/** A vtable begins with its own size and that of its table. */
const FIRST_SLOT_AT = 4;
const SLOT_BYTES = 2;
const PAIR_BYTES = 16;
const LONG_BYTES = 8;

/** Reads a table of FlatBuffers, the encoding of Arrow's metadata. An absent number is 0. */
export class FlatTable {
  readonly #view: DataView;
  readonly #at: number;

  private constructor(view: DataView, pointerAt: number) {
    this.#view = view;
    this.#at = this.#follow(pointerAt);
  }

  /** The root table of a buffer. */
  static rootOf({ buffer, byteOffset, byteLength }: Uint8Array): FlatTable {
    return new FlatTable(new DataView(buffer, byteOffset, byteLength), 0);
  }

  /** A byte, or the lowest byte of a larger integer. */
  byte(slot: number): number {
    const at = this.#find(slot);
    return at === undefined ? 0 : this.#view.getUint8(at);
  }

  long(slot: number): number {
    const at = this.#find(slot);
    return at === undefined ? 0 : this.#longAt(at);
  }

  table(slot: number): FlatTable {
    return new FlatTable(this.#view, this.#require(slot));
  }

  text(slot: number): string {
    const { start, length } = this.#vector(slot);
    const { buffer, byteOffset } = this.#view;
    return new TextDecoder().decode(new Uint8Array(buffer, byteOffset + start, length));
  }

  tables(slot: number): FlatTable[] {
    const { start, length } = this.#vector(slot);
    return Array.from({ length }, (_, i) => new FlatTable(this.#view, start + i * OFFSET_BYTES));
  }

  /** A vector of structs of two 64-bit integers. */
  pairs(slot: number): (readonly [number, number])[] {
    const { start, length } = this.#vector(slot);
    return Array.from({ length }, (_, i) => {
      const at = start + i * PAIR_BYTES;
      return [this.#longAt(at), this.#longAt(at + LONG_BYTES)];
    });
  }

  #longAt(at: number): number {
    return Number(this.#view.getBigInt64(at, true));
  }

  #follow(pointerAt: number): number {
    return pointerAt + this.#view.getUint32(pointerAt, true);
  }

  #vector(slot: number): { readonly start: number; readonly length: number } {
    const at = this.#follow(this.#require(slot));
    return { start: at + OFFSET_BYTES, length: this.#view.getUint32(at, true) };
  }

  #require(slot: number): number {
    const at = this.#find(slot);
    if (at === undefined) throw new Error(`the response's metadata lacks field ${slot}`);
    return at;
  }

  #find(slot: number): number | undefined {
    const vtableAt = this.#at - this.#view.getInt32(this.#at, true);
    const vtableBytes = this.#view.getUint16(vtableAt, true);
    const slotAt = FIRST_SLOT_AT + slot * SLOT_BYTES;
    if (slotAt >= vtableBytes) return undefined;
    const offset = this.#view.getUint16(vtableAt + slotAt, true);
    return offset === 0 ? undefined : this.#at + offset;
  }
}
