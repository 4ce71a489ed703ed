/**
 * Decodes the text files that users supply, in Node.js and in browsers. The encoding is that of the
 * byte order mark if there is one, else the one that the user named, else UTF-8.
 *
 * Node.js's own `TextDecoder` does not serve: it silently misreads parts of Windows' Korean and of
 * Big5. In a browser, the library uses the browser's.
 */
import { TextDecoder, getBOMEncoding, legacyHookDecode } from '@exodus/bytes/encoding-browser.js';

/** A file is not in the expected encoding, or the encoding is unknown. The caller adds the remedy. */
export class TextEncodingError extends Error {
  override readonly name = 'TextEncodingError';
}

/** Names of Windows and of locales that WHATWG lacks. */
const ALIASES: Readonly<Record<string, string>> = { cp936: 'gbk', cp932: 'shift_jis' };
/** The longest character, and enough for a byte order mark. */
const MAX_CHARACTER_BYTES = 4;

/** The WHATWG name of an encoding; throws TextEncodingError for an unknown one. */
export function encodingName(label: string): string {
  try {
    return new TextDecoder(ALIASES[label.toLowerCase()] ?? label).encoding;
  } catch (cause) {
    const message = `unknown encoding "${label}"; examples are utf-8, utf-16le, gbk and windows-1252`;
    throw new TextEncodingError(message, { cause });
  }
}

/** Decodes a whole file; throws TextEncodingError. */
export function decodeText(bytes: Uint8Array, encoding?: string): string {
  const decoder = new TextStreamDecoder(encoding);
  return decoder.push(bytes) + decoder.end();
}

/** Like `decodeText`, but invalid bytes become U+FFFD, which the caller must refuse where it matters. */
export function decodeLossily(bytes: Uint8Array, encoding = 'utf-8'): string {
  const text = legacyHookDecode(bytes, encodingName(encoding));
  refuseWideText(text);
  return text;
}

/** Decodes a stream chunk by chunk; throws TextEncodingError. */
export async function* decodeTextStream(
  chunks: AsyncIterable<Uint8Array>,
  encoding?: string,
): AsyncGenerator<string> {
  const decoder = new TextStreamDecoder(encoding);
  for await (const chunk of chunks) yield decoder.push(chunk);
  yield decoder.end();
}

/** Decodes chunks that may be split anywhere. Throws TextEncodingError, which names the line. */
export class TextStreamDecoder {
  /** Known once any text has been returned. */
  hasBom = false;
  readonly #named: string | undefined;
  /** The first bytes, while they are too few to choose the decoder. */
  #head: Uint8Array = new Uint8Array(0);
  #decoder: InstanceType<typeof TextDecoder> | undefined;
  #line = 1;

  constructor(encoding?: string) {
    this.#named = encoding === undefined ? undefined : encodingName(encoding);
  }

  /** Returns the characters that are complete. */
  push(chunk: Uint8Array): string {
    if (this.#decoder !== undefined) return this.#decode(chunk, MAX_CHARACTER_BYTES - 1);
    const head = this.#head.length === 0 ? chunk : Uint8Array.from([...this.#head, ...chunk]);
    if (head.length >= MAX_CHARACTER_BYTES) return this.#begin(head);
    this.#head = Uint8Array.from(head);
    return '';
  }

  /** Returns the rest; an incomplete last character is invalid. */
  end(): string {
    const text = this.#decoder === undefined ? this.#begin(this.#head) : '';
    return text + this.#decode(undefined, 0);
  }

  #begin(head: Uint8Array): string {
    const marked = getBOMEncoding(head);
    this.hasBom = marked !== null;
    this.#decoder = new TextDecoder(marked ?? this.#named, { fatal: true });
    const text = this.#decode(head, 0);
    // A user who names UTF-8 can import values with NULs.
    if (this.#named !== 'utf-8') refuseWideText(text);
    return text;
  }

  /** No `chunk` ends the text. Up to `sharedBytes` of it may end a character of the previous one. */
  #decode(chunk: Uint8Array | undefined, sharedBytes: number): string {
    const decoder = this.#decoder!;
    try {
      const text = decoder.decode(chunk, { stream: chunk !== undefined });
      this.#line += countLineFeeds(text);
      return text;
    } catch (cause) {
      const lossy = new TextDecoder(decoder.encoding).decode(chunk, { stream: true });
      const before = lossy.substring(0, lossy.indexOf('\ufffd', sharedBytes));
      const line = this.#line + before.split(/\r\n?|\n/).length - 1;
      const message = `line ${line} is not valid ${decoder.encoding.toUpperCase()}`;
      throw new TextEncodingError(message, { cause });
    }
  }
}

/** UTF-16 and UTF-32 can be valid in another encoding, with NULs beside each ASCII character. */
function refuseWideText(beginning: string): void {
  if (/^[^\n]*\n?\0/.test(beginning))
    throw new TextEncodingError(
      'line 1 has NUL characters, as in UTF-32, or in UTF-16 (utf-16le) without a byte order mark',
    );
}

function countLineFeeds(text: string): number {
  let count = 0;
  for (let at = text.indexOf('\n'); at >= 0; at = text.indexOf('\n', at + 1)) count++;
  return count;
}
