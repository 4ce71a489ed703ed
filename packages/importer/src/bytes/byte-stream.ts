/** The bytes of a file: how the caller supplies them, and one pass over them. */
import type { ByteRanges, ReaderOptions } from '@tdnode/parquet';

/** What Node.js and browsers do differently to read a file. */
export interface FileBytes {
  /** Starts reading from the beginning. A new table, or JSON, needs several passes. */
  readonly open: () => AsyncIterable<Uint8Array>;
  /** Undefined for a pipe, which can be read only once. */
  readonly ranges?: ByteRanges | undefined;
  /** Decompresses gzip, and reads only a few chunks ahead. Without it, gzip is refused. */
  readonly gunzip?: (chunks: AsyncIterable<Uint8Array>) => AsyncIterable<Uint8Array>;
  /** Decompressors of Parquet pages, to use instead of those written in JavaScript. */
  readonly pageCodecs?: ReaderOptions['codecs'];
}

/** Chunks of bytes, of which the first can be examined before they are read. */
export class ByteStream {
  readonly #chunks: AsyncIterator<Uint8Array>;
  readonly #toPosition: (length: number) => number;
  readonly #ahead: Uint8Array[] = [];
  #length = 0;

  /** `toPosition` converts a length of decompressed bytes to a position in the file. */
  constructor(chunks: AsyncIterable<Uint8Array>, toPosition = (length: number): number => length) {
    this.#chunks = chunks[Symbol.asyncIterator]();
    this.#toPosition = toPosition;
  }

  /** How much of the file has been read. */
  get position(): number {
    return this.#toPosition(this.#length);
  }

  /** The next `count` bytes, or as many as there are. They stay in the stream. */
  async peek(count: number): Promise<Uint8Array> {
    const head = new Uint8Array(count);
    let length = 0;
    for (let i = 0; length < count; i++) {
      if (i === this.#ahead.length && !(await this.#readAhead())) break;
      const part = this.#ahead[i]!.subarray(0, count - length);
      head.set(part, length);
      length += part.length;
    }
    return head.subarray(0, length);
  }

  /** Undefined at the end. */
  async next(): Promise<Uint8Array | undefined> {
    if (this.#ahead.length === 0) await this.#readAhead();
    const chunk = this.#ahead.shift();
    this.#length += chunk?.length ?? 0;
    return chunk;
  }

  /** Yields the remaining chunks, and closes the stream when the loop ends. */
  async *[Symbol.asyncIterator](): AsyncGenerator<Uint8Array> {
    try {
      for (let chunk = await this.next(); chunk !== undefined; chunk = await this.next())
        yield chunk;
    } finally {
      await this.close();
    }
  }

  async close(): Promise<void> {
    await this.#chunks.return?.();
  }

  async #readAhead(): Promise<boolean> {
    const chunk = await this.#chunks.next();
    if (chunk.done !== true) this.#ahead.push(chunk.value);
    return chunk.done !== true;
  }
}
