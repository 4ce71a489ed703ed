/** Decompresses gzip in a browser, whose DecompressionStream refuses anything after one member. */

/** The bytes of a member's header that `isHeaderAt` examines. */
const HEADER_BYTES = 9;
const [ID1, ID2, DEFLATE] = [0x1f, 0x8b, 8];
const RESERVED_FLAGS = 0xe0;
const EXTRA_FLAGS: readonly number[] = [0, 2, 4];

/**
 * The content of a gzip file, which may have several members, as after `cat` or from bgzip.
 *
 * Only decoding tells where a member ends, so the file is cut wherever bytes look like a header.
 * Compressed data looks like one about once in 10 GB. The member is then incomplete, and is decoded
 * anew up to the next cut, for which `reread` supplies the file's bytes `[from, to)`.
 */
export async function* gunzip(
  chunks: AsyncIterable<Uint8Array>,
  reread: (from: number, to: number) => AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array> {
  const parts = new Parts(chunks);
  let member = { start: 0, yieldedBytes: 0 };
  do {
    const input = joined(reread(member.start, parts.position), parts.next());
    let decodedBytes = 0;
    try {
      for await (const chunk of gunzipMember(input)) {
        const fresh = chunk.subarray(Math.max(0, member.yieldedBytes - decodedBytes));
        decodedBytes += chunk.length;
        member.yieldedBytes += fresh.length;
        if (fresh.length > 0) yield fresh;
      }
      member = { start: parts.position, yieldedBytes: 0 };
    } catch (error) {
      // If the cause is damage instead of the cut, the next attempt meets it again.
      if (parts.state !== 'at header') throw error;
    }
  } while (parts.state === 'at header');
}

/** A file, cut before everything that looks like a member's header. */
class Parts {
  state: 'within part' | 'at header' | 'at end' = 'within part';
  /** The number of bytes that have been taken. */
  position = 0;
  readonly #chunks: AsyncIterator<Uint8Array>;
  #ahead: Uint8Array = new Uint8Array();

  constructor(chunks: AsyncIterable<Uint8Array>) {
    this.#chunks = chunks[Symbol.asyncIterator]();
  }

  /** The bytes up to the next cut. */
  next(): AsyncIterable<Uint8Array> {
    this.state = 'within part';
    return this.#read(this.position);
  }

  async *#read(start: number): AsyncGenerator<Uint8Array> {
    for (;;) {
      const header = findHeader(this.#ahead, this.position === start ? 1 : 0);
      if (header >= 0) {
        yield this.#take(header);
        this.state = 'at header';
        return;
      }
      // The last bytes may begin a header that the next chunk completes.
      yield this.#take(Math.max(0, this.#ahead.length - HEADER_BYTES));
      const chunk = await this.#chunks.next();
      if (chunk.done === true) break;
      this.#append(chunk.value);
    }
    yield this.#take(this.#ahead.length);
    this.state = 'at end';
  }

  #take(length: number): Uint8Array {
    const taken = this.#ahead.subarray(0, length);
    this.#ahead = this.#ahead.subarray(length);
    this.position += length;
    return taken;
  }

  #append(chunk: Uint8Array): void {
    const ahead = new Uint8Array(this.#ahead.length + chunk.length);
    ahead.set(this.#ahead);
    ahead.set(chunk, this.#ahead.length);
    this.#ahead = ahead;
  }
}

/** -1 if there is none. */
function findHeader(bytes: Uint8Array, from: number): number {
  let at = bytes.indexOf(ID1, from);
  while (at >= 0 && !isHeaderAt(bytes, at)) at = bytes.indexOf(ID1, at + 1);
  return at;
}

/** See RFC 1952, 2.3. */
function isHeaderAt(bytes: Uint8Array, at: number): boolean {
  if (at + HEADER_BYTES > bytes.length) return false;
  const [id2, method, flags] = bytes.subarray(at + 1, at + 4);
  if (id2 !== ID2 || method !== DEFLATE) return false;
  return (flags! & RESERVED_FLAGS) === 0 && EXTRA_FLAGS.includes(bytes[at + 8]!);
}

async function* joined(...sources: AsyncIterable<Uint8Array>[]): AsyncGenerator<Uint8Array> {
  for (const source of sources) yield* source;
}

async function* gunzipMember(source: AsyncIterator<Uint8Array>): AsyncGenerator<Uint8Array> {
  const input = new ReadableStream<BufferSource>({
    async pull(controller) {
      const chunk = await source.next();
      if (chunk.done === true) controller.close();
      else controller.enqueue(chunk.value as Uint8Array<ArrayBuffer>);
    },
  });
  const reader = input.pipeThrough(new DecompressionStream('gzip')).getReader();
  for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) yield chunk.value;
}
