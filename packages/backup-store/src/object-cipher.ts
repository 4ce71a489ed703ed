/** The bytes of an encrypted object: docs/internals/formats/backup.md. */
import {
  createCipheriv,
  createDecipheriv,
  hkdfSync,
  randomBytes,
  type KeyObject,
} from 'node:crypto';
import { inParts } from './in-parts.ts';
import { damagedObject, type ByteRange, type Chunks } from './object-store.ts';

const ALGORITHM = 'aes-256-gcm';
/** The content of every frame but the last, which has less and may have none. */
const CONTENT_BYTES = 64 * 1024;
/** Each frame repeats the object's salt, so that any range takes one read. */
const SALT_BYTES = 16;
const TAG_BYTES = 16;
const OVERHEAD_BYTES = SALT_BYTES + TAG_BYTES;
const FRAME_BYTES = CONTENT_BYTES + OVERHEAD_BYTES;

/** The size of an object once it is encrypted. */
export function encryptedSize(size: number): number {
  return size + (Math.floor(size / CONTENT_BYTES) + 1) * OVERHEAD_BYTES;
}

/** The inverse of `encryptedSize`. */
export function contentSize(size: number): number {
  return Math.max(0, size - (Math.floor(size / FRAME_BYTES) + 1) * OVERHEAD_BYTES);
}

/** The frames that have a range of the content. A range that reaches the end includes the last frame. */
export function encryptedRange({ offset, length }: ByteRange): ByteRange {
  const first = Math.floor(offset / CONTENT_BYTES);
  const last = Math.floor((offset + length) / CONTENT_BYTES);
  return { offset: first * FRAME_BYTES, length: (last - first + 1) * FRAME_BYTES };
}

/** Encrypts and authenticates objects frame by frame, bound to their names. */
export class ObjectCipher {
  /** Identifies the key without revealing it. */
  readonly keyId: string;
  readonly #key: KeyObject;

  constructor(key: KeyObject) {
    this.#key = key;
    this.keyId = Buffer.from(hkdfSync('sha256', key, '', 'tdnode backup 1 id', 8)).toString('hex');
  }

  /** Yields the frames of an object. */
  async *encrypt(name: string, chunks: Chunks): AsyncGenerator<Uint8Array> {
    const salt = randomBytes(SALT_BYTES);
    const key = this.#objectKey(salt);
    let index = 0;
    const frameOf = (content: Uint8Array): Buffer => {
      const cipher = createCipheriv(ALGORITHM, key, nonceOf(index++)).setAAD(Buffer.from(name));
      return Buffer.concat([salt, cipher.update(content), cipher.final(), cipher.getAuthTag()]);
    };
    let hasEnded = false;
    for await (const content of inParts(chunks, CONTENT_BYTES)) {
      hasEnded = content.length < CONTENT_BYTES;
      yield frameOf(content);
    }
    if (!hasEnded) yield frameOf(new Uint8Array(0));
  }

  /**
   * Returns the content of a whole object, or a range of it from what was read at
   * `encryptedRange(range)`. Throws if that is damaged.
   */
  decrypt(name: string, frames: Uint8Array, range?: ByteRange): Uint8Array<ArrayBuffer> {
    const requested = range && encryptedRange(range);
    if (frames.length !== requested?.length && frames.length % FRAME_BYTES < OVERHEAD_BYTES)
      throw damagedObject(name, 'is truncated');
    const first = (requested?.offset ?? 0) / FRAME_BYTES;
    const count = Math.ceil(frames.length / FRAME_BYTES);
    const content = new Uint8Array(frames.length - count * OVERHEAD_BYTES);
    const salt = Buffer.from(frames.subarray(0, SALT_BYTES));
    const key = this.#objectKey(salt);
    for (let i = 0; i < count; i++) {
      const frame = frames.subarray(i * FRAME_BYTES, (i + 1) * FRAME_BYTES);
      const decipher = createDecipheriv(ALGORITHM, key, nonceOf(first + i));
      decipher.setAAD(Buffer.from(name)).setAuthTag(frame.subarray(-TAG_BYTES));
      content.set(decipher.update(frame.subarray(SALT_BYTES, -TAG_BYTES)), i * CONTENT_BYTES);
      if (!salt.equals(frame.subarray(0, SALT_BYTES)) || !isAuthentic(decipher))
        throw damagedObject(name, 'fails authentication: it was changed, truncated or replaced');
    }
    const start = (range?.offset ?? 0) % CONTENT_BYTES;
    return content.subarray(start, range && start + range.length);
  }

  /** Each write has its own key, so frame numbers can be the nonces. */
  #objectKey(salt: Uint8Array): Buffer {
    return Buffer.from(hkdfSync('sha256', this.#key, salt, 'tdnode backup 1 object', 32));
  }
}

function nonceOf(index: number): Buffer {
  const nonce = Buffer.alloc(12);
  nonce.writeUIntBE(index, 6, 6);
  return nonce;
}

function isAuthentic(decipher: { final(): unknown }): boolean {
  try {
    decipher.final();
    return true;
  } catch {
    return false; // A wrong tag is the only error of GCM, and it has no code.
  }
}
