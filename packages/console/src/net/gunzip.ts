/** Decompresses gzip in a browser, whose DecompressionStream refuses anything after one member. */
import crc32 from 'crc-32';
import { Gunzip } from 'fflate';

/** Input is passed on in small pieces, because fflate expands each at once, up to 1,032-fold. */
const PIECE_BYTES = 8192;
/**
 * The limit for a gzip header. Its extra field takes up to half of this, and the format does not
 * limit its name and comment.
 */
const HEADER_BYTES_MAX = 128 * 1024;
/** The CRC-32 and the length of a member's content (RFC 1952, 2.3). */
const TRAILER_BYTES = 8;
const PLAIN_HEADER = Uint8Array.of(0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0);

/**
 * The content of a gzip file, which may have several members, as after `cat` or from bgzip. Throws
 * if the file is cut or corrupt.
 */
export async function* gunzip(chunks: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  const decoder = new CheckedGunzip();
  for await (const chunk of chunks)
    for (let at = 0; at < chunk.length; at += PIECE_BYTES)
      yield* decoder.push(chunk.subarray(at, at + PIECE_BYTES));
  decoder.end();
}

/**
 * Adds the check of each member's trailer, which fflate skips. fflate reports where each further
 * member begins, and the previous member's trailer lies just before that.
 */
class CheckedGunzip {
  readonly #gunzip = new Gunzip((content) => this.#addContent(content));
  readonly #output: Uint8Array[] = [];
  /** A ring buffer of the latest input, large enough for a header and the trailer before it. */
  readonly #recent = new Uint8Array(2 * HEADER_BYTES_MAX);
  #inputBytes = 0;
  /**
   * The input bytes since fflate last emitted content. It emits for every piece outside a header,
   * so this measures the current header.
   */
  #headerBytes = 0;
  /** `crc` and `length` are of its content so far, as signed 32-bit integers. */
  #member = { start: 0, crc: 0, length: 0 };

  constructor() {
    this.#gunzip.onmember = (start) => this.#beginMember(start);
  }

  /** Returns the content that the piece completes. */
  push(piece: Uint8Array): Uint8Array[] {
    for (const byte of piece) this.#recent[this.#inputBytes++ % this.#recent.length] = byte;
    this.#headerBytes += piece.length;
    this.#gunzip.push(piece);
    if (this.#headerBytes > HEADER_BYTES_MAX) throw new Error('a header is too long');
    return this.#output.splice(0);
  }

  /**
   * Checks the last member by feeding fflate the header of another. If the file is complete, that
   * member begins exactly at the file's end.
   */
  end(): void {
    this.#gunzip.push(PLAIN_HEADER);
    if (this.#member.start !== this.#inputBytes) throw new Error('unexpected end of file');
  }

  #addContent(content: Uint8Array): void {
    const member = this.#member;
    member.crc = crc32.buf(content, member.crc);
    member.length = (member.length + content.length) | 0;
    this.#headerBytes = 0;
    if (content.length > 0) this.#output.push(content);
  }

  #beginMember(start: number): void {
    const byteAt = (at: number): number => this.#recent[at % this.#recent.length]!;
    const bytes = Uint8Array.from({ length: TRAILER_BYTES }, (_, i) =>
      byteAt(start - TRAILER_BYTES + i),
    );
    const trailer = new DataView(bytes.buffer);
    const { crc, length } = this.#member;
    if (trailer.getInt32(0, true) !== crc || trailer.getInt32(4, true) !== length)
      throw new Error(`the data before byte ${start} has a wrong checksum or length`);
    this.#member = { start, crc: 0, length: 0 };
  }
}
