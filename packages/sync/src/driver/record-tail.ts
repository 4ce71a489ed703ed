import { RECORD_HEADER_BYTES, RecordField, recordBytes, type LogRecord } from '@tdnode/wal';

/** The cache size. The latest batch is kept even if it is larger. */
const TAIL_BYTES = 2 * 1024 * 1024;
/** A full cache shrinks to this size, so that its chunks are not moved for every small write. */
const TRIMMED_BYTES = (TAIL_BYTES * 7) / 8;

interface Chunk {
  readonly from: number;
  readonly to: number;
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** The memory that it holds: its whole buffer, unless the next chunk lies in that too. */
  heldBytes: number;
}

/**
 * A bounded cache of the latest WAL records, so that replicating and applying them needs no disk
 * read.
 *
 * Invariant: the chunks are contiguous and end at the log's last version.
 */
export class RecordTail {
  #chunks: Chunk[] = [];
  #bytes = 0;

  /** Adds complete records, starting at version `from`. */
  add(from: number, parts: readonly Uint8Array[]): void {
    let version = from;
    for (const part of parts) {
      const bytes = part as Uint8Array<ArrayBuffer>;
      const count = countRecords(bytes);
      const heldBytes = bytes.buffer.byteLength;
      const previous = this.#chunks.at(-1);
      if (previous?.bytes.buffer === bytes.buffer) previous.heldBytes = 0;
      else this.#bytes += heldBytes;
      this.#chunks.push({ from: version, to: version + count - 1, bytes, heldBytes });
      version += count;
    }
    if (this.#bytes <= TAIL_BYTES) return;
    let drop = 0;
    while (this.#bytes > TRIMMED_BYTES && this.#chunks[drop]!.to < from)
      this.#bytes -= this.#chunks[drop++]!.heldBytes;
    if (drop > 0) this.#chunks.splice(0, drop);
  }

  /** Drops the chunks that end at or before `version`. */
  dropUpTo(version: number): void {
    const count = this.#indexOf(version + 1);
    if (count === 0) return;
    for (const { heldBytes } of this.#chunks.splice(0, count)) this.#bytes -= heldBytes;
  }

  clear(): void {
    this.#chunks = [];
    this.#bytes = 0;
  }

  /** Returns the records [from, to] with their headers, or undefined unless all are cached. */
  slice(from: number, to: number): Uint8Array<ArrayBuffer>[] | undefined {
    const first = this.#chunks[0];
    const last = this.#chunks.at(-1);
    if (first === undefined || from < first.from || to > last!.to) return undefined;
    const parts: Uint8Array<ArrayBuffer>[] = [];
    for (let i = this.#indexOf(from); i < this.#chunks.length; i++) {
      const chunk = this.#chunks[i]!;
      if (chunk.from > to) break;
      const begin = offsetOf(chunk.bytes, Math.max(0, from - chunk.from));
      const end = to >= chunk.to ? chunk.bytes.length : offsetOf(chunk.bytes, to - chunk.from + 1);
      parts.push(chunk.bytes.subarray(begin, end));
    }
    return parts;
  }

  /** The number of chunks that end before `version`. A lagging follower may leave over 10,000. */
  #indexOf(version: number): number {
    let low = 0;
    let high = this.#chunks.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.#chunks[middle]!.to < version) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}

/** Iterates over already verified records. Each part must contain only complete records. */
export function* recordsOf(parts: readonly Uint8Array<ArrayBuffer>[]): Generator<LogRecord, void> {
  for (const bytes of parts) {
    const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
    for (let at = 0; at < bytes.length;) {
      const length = view.getUint32(at, true);
      const type = view.getUint8(at + RecordField.type);
      const term = view.getUint32(at + RecordField.term, true);
      const version = view.getFloat64(at + RecordField.version, true);
      const start = at + RECORD_HEADER_BYTES;
      yield { version, term, type, payload: bytes.subarray(start, start + length) };
      at += recordBytes(length);
    }
  }
}

function lengthAt(bytes: Uint8Array, at: number): number {
  return (
    (bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16) | (bytes[at + 3]! << 24)) >>> 0
  );
}

function offsetOf(bytes: Uint8Array, records: number): number {
  let at = 0;
  for (let i = 0; i < records; i++) at += recordBytes(lengthAt(bytes, at));
  return at;
}

function countRecords(bytes: Uint8Array): number {
  let count = 0;
  for (let at = 0; at < bytes.length; count++) at += recordBytes(lengthAt(bytes, at));
  return count;
}
