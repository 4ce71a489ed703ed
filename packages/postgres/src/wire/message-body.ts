import { isUtf8 } from 'node:buffer';
import { PostgresError, SqlState, protocolViolation } from './errors.ts';

/** Reads the big-endian fields of one message in order. Throws PostgresError if it is malformed. */
export class MessageBody {
  readonly #bytes: Buffer;
  #at = 0;

  constructor(bytes: Buffer) {
    this.#bytes = bytes;
  }

  /** The bytes that have not been read. */
  get remaining(): number {
    return this.#bytes.length - this.#at;
  }

  /** A second reader of the whole message. */
  copy(): MessageBody {
    return new MessageBody(this.#bytes);
  }

  byte(): number {
    return this.#bytes[this.#take(1)]!;
  }

  uint16(): number {
    return this.#bytes.readUInt16BE(this.#take(2));
  }

  int32(): number {
    return this.#bytes.readInt32BE(this.#take(4));
  }

  /** Returns a view of the next bytes, by default of all. */
  bytes(count = this.remaining): Buffer {
    return this.#bytes.subarray(this.#take(count), this.#at);
  }

  /** Reads a length and that many bytes. The length -1 means NULL. */
  value(): Buffer | null {
    const length = this.int32();
    return length === -1 ? null : this.bytes(length);
  }

  /** Reads a 16-bit count and that many items. */
  list<T>(read: () => T): T[] {
    const items: T[] = [];
    for (let left = this.uint16(); left > 0; left--) items.push(read());
    return items;
  }

  /** Reads UTF-8 up to a zero byte. */
  string(): string {
    const end = this.#bytes.indexOf(0, this.#at);
    if (end < 0) throw protocolViolation('a string in the message has no terminator');
    const text = end === this.#at ? '' : strictText(this.bytes(end - this.#at));
    this.#at++;
    return text;
  }

  /** Checks that everything has been read. */
  end(): void {
    if (this.remaining > 0)
      throw protocolViolation(`the message has ${this.remaining} bytes after its last field`);
  }

  #take(count: number): number {
    if (count < 0 || count > this.remaining)
      throw protocolViolation(
        `a field has ${count} bytes, but ${this.remaining} remain in the message`,
      );
    this.#at += count;
    return this.#at - count;
  }
}

/** Decodes UTF-8, and refuses other bytes. */
export function strictText(bytes: Buffer): string {
  const text = bytes.toString();
  if (!text.includes('\ufffd') || isUtf8(bytes)) return text;
  throw new PostgresError(
    SqlState.characterNotInRepertoire,
    `invalid byte sequence for encoding "UTF8" in: ${text}`,
  );
}
