import { createCipheriv, hkdfSync, timingSafeEqual } from 'node:crypto';

/** The size of a Poly1305 tag. */
export const TAG_BYTES = 16;

const KEY_BYTES = 32;
const NONCE_BYTES = 12;

/**
 * Authenticates the messages in one direction of a connection without TLS. A tag (a message
 * authentication code) proves that the sender knows the key and that the message is the next in
 * sequence. Both ends keep an instance, and each message advances the counter in both.
 *
 * Tags are Poly1305 with a one-time key that ChaCha20 derives from the message number (RFC 8439,
 * 2.6). They cost a few µs per message and 0.1 ms per megabyte.
 *
 * Invariant: a key is used for only one direction of one connection, so no nonce repeats.
 */
export class MessageTags {
  readonly #key: Uint8Array;
  readonly #nonce = new Uint8Array(NONCE_BYTES);
  readonly #number = new DataView(this.#nonce.buffer);
  #count = 0;

  /** Derives a key from `key` that is unique to `connection` and `direction`. */
  constructor(key: Uint8Array, connection: string, direction: string) {
    const purpose = `TDnode-1 tags ${direction}`;
    this.#key = new Uint8Array(hkdfSync('sha256', key, connection, purpose, KEY_BYTES));
  }

  /** Returns the tag of the next message, which is the concatenation of `parts`. */
  next(...parts: readonly Uint8Array[]): Uint8Array {
    this.#number.setFloat64(0, ++this.#count, true);
    const cipher = createCipheriv('chacha20-poly1305', this.#key, this.#nonce, {
      authTagLength: TAG_BYTES,
    });
    for (const part of parts) cipher.setAAD(part, { plaintextLength: 0 });
    cipher.final();
    return cipher.getAuthTag();
  }

  /** Verifies the tag of the next message, and advances the sequence. */
  isNext(tag: Uint8Array, ...parts: readonly Uint8Array[]): boolean {
    const wanted = this.next(...parts);
    return tag.length === TAG_BYTES && timingSafeEqual(tag, wanted);
  }
}
