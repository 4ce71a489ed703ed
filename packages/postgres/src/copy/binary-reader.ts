import { BINARY_SIGNATURE, isText } from './format.ts';
import { MAX_RECORD_BYTES, RecordReader, badFormat } from './record-reader.ts';

/**
 * Reads the binary format: a header, rows that give their number of fields and each one's length,
 * and a trailer. A row counts as a line.
 */
export class BinaryReader extends RecordReader {
  #part: 'header' | 'rows' | 'trailer' = 'header';
  #rows = 0;
  /** The incomplete record is read again only once this many of its bytes are there. */
  #needed = 0;

  next(): boolean {
    this.line = this.#rows + 1;
    if (!this.#has(this.at + this.#needed)) return false;
    if (this.#part === 'header' && !this.#readHeader()) return false;
    if (this.at === this.length) return false;
    if (this.#part === 'trailer') throw badFormat('data follows the trailer');
    const { bytes } = this;
    let at = this.at + 2;
    if (!this.#has(at)) return false;
    const fields = bytes.readInt16BE(this.at);
    if (fields === -1) {
      this.#part = 'trailer';
      this.at = at;
      return this.next();
    }
    if (fields !== this.names.length) throw this.wrongWidth(fields);
    for (let i = 0; i < fields; i++) {
      if (!this.#has(at + 4 * (fields - i))) return false;
      const length = bytes.readInt32BE(at);
      if (length < -1) throw badFormat(`column "${this.names[i]}" has the length ${length}`);
      this.starts[i] = length < 0 ? -1 : at + 4;
      this.ends[i] = at += 4 + Math.max(0, length);
    }
    if (!this.#has(at)) return false;
    this.at = at;
    this.#rows++;
    return true;
  }

  #readHeader(): boolean {
    const { bytes } = this;
    const flags = this.at + BINARY_SIGNATURE.length;
    if (!this.#has(flags + 8)) return false;
    if (!isText(bytes, this.at, flags, BINARY_SIGNATURE))
      throw badFormat('the data does not begin with the signature of the binary format');
    if (bytes.readUInt16BE(flags) !== 0) throw badFormat('the header has unsupported flags');
    const end = flags + 8 + bytes.readUInt32BE(flags + 4);
    if (!this.#has(end)) return false;
    this.at = end;
    this.#part = 'rows';
    return true;
  }

  /** Whether the data reaches `end`. Throws if it never will. */
  #has(end: number): boolean {
    if (end - this.at > MAX_RECORD_BYTES)
      throw badFormat(`the row has more than ${MAX_RECORD_BYTES} bytes`);
    if (end > this.length && this.hasEnded) throw badFormat('the data ends too early');
    this.#needed = end > this.length ? end - this.at : 0;
    return end <= this.length;
  }
}
