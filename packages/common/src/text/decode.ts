/**
 * Decodes the text files that users supply. The encoding is that of the byte order mark if there is
 * one, else the one that the user named, else UTF-16 if the first four bytes have its pattern of
 * zeros, else UTF-8. Invalid bytes are never replaced silently. Runs in browsers too.
 */

/** A file is not in the expected encoding, or the encoding is unknown. */
export class TextEncodingError extends Error {
  override readonly name = 'TextEncodingError';
}

/** How a text is decoded. */
export interface DecodeOptions {
  /** A WHATWG label, such as `gbk` or `windows-1252`. */
  readonly encoding?: string | undefined;
  /**
   * Invalid UTF-8 becomes a marker that `hasInvalidBytes` finds, instead of an error. For formats
   * in which such bytes are harmless in some places, such as comments.
   */
  readonly marksInvalid?: boolean;
}

/** Stands for invalid bytes. It is a lone surrogate, which valid input never decodes to. */
const MARKER = '\udcff';
const LONE_SURROGATE = /\p{Cs}/u;
/** Enough to recognize a byte order mark or UTF-16. */
const SIGNATURE_BYTES = 4;
const ALIASES: Readonly<Record<string, string>> = { cp936: 'gbk', cp932: 'shift_jis' };

const utf8 = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
type Decoder = typeof utf8;

/** Whether a text decoded with `marksInvalid` contains bytes that were not UTF-8. */
export function hasInvalidBytes(text: string): boolean {
  return text.includes(MARKER) && LONE_SURROGATE.test(text);
}

/** The canonical name of an encoding; throws TextEncodingError for an unknown one. */
export function encodingName(label: string): string {
  try {
    return new TextDecoder(ALIASES[label.toLowerCase()] ?? label).encoding;
  } catch (cause) {
    const message = `unknown encoding "${label}"; examples are utf-8, utf-16le, gbk and windows-1252`;
    throw new TextEncodingError(message, { cause });
  }
}

/** Decodes a whole file; throws TextEncodingError, which names the line. */
export function decodeText(bytes: Uint8Array, encoding?: string | DecodeOptions): string {
  const decoder = new TextStreamDecoder(typeof encoding === 'object' ? encoding : { encoding });
  return decoder.push(bytes) + decoder.end();
}

/** Decodes a stream chunk by chunk; throws TextEncodingError, which names the line. */
export async function* decodeTextStream(
  chunks: AsyncIterable<Uint8Array>,
  options: DecodeOptions = {},
): AsyncGenerator<string> {
  const decoder = new TextStreamDecoder(options);
  for await (const chunk of chunks) yield decoder.push(chunk);
  yield decoder.end();
}

/** Decodes chunks that may be split anywhere, also inside a character. */
export class TextStreamDecoder {
  /**
   * The encoding in use. It may change when the first bytes are examined, but not once any text has
   * been returned.
   */
  encoding: string;
  hasBom = false;
  readonly #hasExplicitEncoding: boolean;
  readonly #marksInvalid: boolean;
  #isStarted = false;
  /** Undefined for UTF-8, which is decoded one chunk at a time so that invalid bytes can be located. */
  #decoder: Decoder | undefined;
  #pending: Uint8Array = new Uint8Array(0);
  #line = 1;

  constructor({ encoding, marksInvalid = false }: DecodeOptions = {}) {
    this.encoding = encodingName(encoding ?? 'utf-8');
    this.#hasExplicitEncoding = encoding !== undefined;
    this.#marksInvalid = marksInvalid;
  }

  /** Returns the characters that are complete. */
  push(chunk: Uint8Array): string {
    return this.#decode(joined(this.#pending, chunk), false);
  }

  /** Returns the rest; an incomplete last character is invalid. */
  end(): string {
    return this.#decode(this.#pending, true);
  }

  #decode(input: Uint8Array, isLast: boolean): string {
    if (!this.#isStarted && input.length < SIGNATURE_BYTES && !isLast) {
      this.#pending = Uint8Array.from(input);
      return '';
    }
    const bytes = this.#isStarted ? input : input.subarray(this.#detectEncoding(input));
    const end = isLast || this.#decoder !== undefined ? bytes.length : endOfCompleteUtf8(bytes);
    this.#pending = Uint8Array.from(bytes.subarray(end));
    const text =
      this.#decoder === undefined
        ? this.#decodeUtf8(bytes.subarray(0, end))
        : this.#decodeOther(this.#decoder, bytes, isLast);
    this.#line += countLineFeeds(text);
    return text;
  }

  /**
   * Chooses the encoding from the first four bytes, and returns the length of the byte order mark.
   */
  #detectEncoding([a, b, c, d]: Uint8Array): number {
    this.#isStarted = true;
    if ((a === 0xff && b === 0xfe && c === 0 && d === 0) || (a === 0 && b === 0 && c === 0xfe))
      throw new TextEncodingError('the encoding UTF-32 is not supported');
    let bomBytes = 0;
    if (a === 0xef && b === 0xbb && c === 0xbf) [this.encoding, bomBytes] = ['utf-8', 3];
    else if (a === 0xff && b === 0xfe) [this.encoding, bomBytes] = ['utf-16le', 2];
    else if (a === 0xfe && b === 0xff) [this.encoding, bomBytes] = ['utf-16be', 2];
    else if (!this.#hasExplicitEncoding && a !== 0 && b === 0 && d === 0)
      this.encoding = 'utf-16le';
    else if (!this.#hasExplicitEncoding && a === 0 && b !== 0 && c === 0)
      this.encoding = 'utf-16be';
    this.hasBom = bomBytes > 0;
    if (this.encoding !== 'utf-8')
      this.#decoder = new TextDecoder(this.encoding, { fatal: true, ignoreBOM: true });
    return bomBytes;
  }

  #decodeUtf8(bytes: Uint8Array): string {
    const valid = validUtf8(bytes);
    if (valid !== undefined) return valid;
    const marked = withMarkers(bytes);
    if (this.#marksInvalid) return marked;
    throw this.#invalid(marked.slice(0, marked.search(LONE_SURROGATE)));
  }

  #decodeOther(decoder: Decoder, bytes: Uint8Array, isLast: boolean): string {
    try {
      // Always decodes with `stream: true`, because otherwise some Node.js versions decode
      // Windows-1252 as Latin-1.
      return decoder.decode(bytes, { stream: true }) + (isLast ? decoder.decode() : '');
    } catch {
      const lenient = new TextDecoder(this.encoding).decode(bytes, { stream: true });
      throw this.#invalid(lenient.slice(0, Math.max(0, lenient.indexOf('\ufffd'))));
    }
  }

  #invalid(before: string): TextEncodingError {
    const line = this.#line + countLineFeeds(before);
    return new TextEncodingError(`line ${line} is not valid ${this.encoding.toUpperCase()}`);
  }
}

function validUtf8(bytes: Uint8Array): string | undefined {
  try {
    return utf8.decode(bytes);
  } catch {
    return undefined;
  }
}

/** Each run of non-ASCII bytes that is not UTF-8 becomes one marker. */
function withMarkers(bytes: Uint8Array): string {
  let text = '';
  for (let from = 0, to = 0; from < bytes.length; from = to) {
    const isAscii = bytes[from]! < 0x80;
    while (to < bytes.length && bytes[to]! < 0x80 === isAscii) to++;
    text += validUtf8(bytes.subarray(from, to)) ?? MARKER;
  }
  return text;
}

/**
 * Returns the length of `bytes`, excluding an incomplete last character whose remaining bytes are
 * in the next chunk.
 */
function endOfCompleteUtf8(bytes: Uint8Array): number {
  for (let back = 1; back <= Math.min(3, bytes.length); back++) {
    const byte = bytes[bytes.length - back]!;
    if (byte < 0x80) break;
    if (byte < 0xc0) continue;
    const length = byte >= 0xf0 ? 4 : byte >= 0xe0 ? 3 : 2;
    return length > back ? bytes.length - back : bytes.length;
  }
  return bytes.length;
}

function joined(first: Uint8Array, second: Uint8Array): Uint8Array {
  if (first.length === 0) return second;
  const both = new Uint8Array(first.length + second.length);
  both.set(first);
  both.set(second, first.length);
  return both;
}

function countLineFeeds(text: string): number {
  let count = 0;
  for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) count++;
  return count;
}
