/** Encryption as a layer over a target: docs/internals/formats/backup.md. */
import type { KeyObject } from 'node:crypto';
import { ErrorCode, TaosError } from '@tdnode/common';
import { ObjectCipher, contentSize, encryptedRange, encryptedSize } from './object-cipher.ts';
import {
  byKey,
  type ByteRange,
  type Chunks,
  type ObjectStore,
  type StoredObject,
} from './object-store.ts';

/** Releases without encryption never list this folder, so they cannot prune it. */
const FOLDER = 'encrypted/';
const KEY_ID = /\.([\da-f]{16})$/;

/**
 * Shows the encrypted and unencrypted objects of a store as one set, with the names, sizes and
 * ranges of their content. With a key, everything is written encrypted.
 *
 * An encrypted object's name ends with the id of its key. An object of another key therefore cannot
 * be overwritten or removed, nor be taken for damaged. Nor is it taken for absent: a call that
 * would leave it out throws, which is why a target without a key has this layer too.
 */
export class EncryptingStore implements ObjectStore {
  readonly #store: ObjectStore;
  readonly #cipher: ObjectCipher | undefined;

  constructor(store: ObjectStore, secret: KeyObject | undefined) {
    this.#store = store;
    this.#cipher = secret && new ObjectCipher(secret);
  }

  put(key: string, size: number, chunks: Chunks, signal: AbortSignal): Promise<void> {
    const cipher = this.#cipher;
    if (cipher === undefined) return this.#store.put(key, size, chunks, signal);
    return this.#store.put(
      nameOf(key, cipher),
      encryptedSize(size),
      cipher.encrypt(key, chunks),
      signal,
    );
  }

  async get(
    key: string,
    signal: AbortSignal,
    range?: ByteRange,
    onUnencrypted?: () => void,
  ): Promise<Uint8Array<ArrayBuffer> | undefined> {
    const cipher = this.#cipher;
    if (cipher !== undefined) {
      const frames = await this.#store.get(
        nameOf(key, cipher),
        signal,
        range && encryptedRange(range),
      );
      if (frames !== undefined) return cipher.decrypt(key, frames, range);
    }
    const bytes = await this.#store.get(key, signal, range);
    // The listing throws if the object may exist under another key.
    if (bytes === undefined)
      await this.#listEncrypted(key.slice(0, key.lastIndexOf('/') + 1), signal);
    else if (cipher !== undefined) onUnencrypted?.();
    return bytes;
  }

  async list(prefix: string, signal: AbortSignal): Promise<StoredObject[]> {
    const encrypted = await this.#listEncrypted(prefix, signal);
    const keys = new Set(encrypted.map(({ key }) => key));
    const plain = (await this.#store.list(prefix, signal))
      .filter(({ key }) => !keys.has(key) && !key.startsWith(FOLDER))
      .map((object) => (this.#cipher === undefined ? object : { ...object, needsRewrite: true }));
    return [...encrypted, ...plain].sort(byKey);
  }

  remove(keys: readonly string[], signal: AbortSignal): Promise<void> {
    const cipher = this.#cipher;
    const names = cipher === undefined ? keys : keys.flatMap((key) => [key, nameOf(key, cipher)]);
    return this.#store.remove(names, signal);
  }

  async #listEncrypted(prefix: string, signal: AbortSignal): Promise<StoredObject[]> {
    const objects: StoredObject[] = [];
    for (const { key: name, size } of await this.#store.list(FOLDER + prefix, signal)) {
      const suffix = KEY_ID.exec(name);
      if (suffix === null) continue; // A stray file, such as a file manager's.
      const key = name.slice(FOLDER.length, suffix.index);
      if (suffix[1] !== this.#cipher?.keyId) throw keyError(key, suffix[1]!, this.#cipher?.keyId);
      objects.push({ key, size: contentSize(size) });
    }
    return objects;
  }
}

function nameOf(key: string, { keyId }: ObjectCipher): string {
  return `${FOLDER}${key}.${keyId}`;
}

function keyError(key: string, neededId: string, ownId: string | undefined): TaosError {
  const fault = ownId === undefined ? 'missing' : 'wrong';
  const own = ownId === undefined ? 'no key is set' : `the key that is set has the id ${ownId}`;
  return new TaosError(ErrorCode.MND_APP_ERROR, `Backup key is ${fault}`, {
    detail: `the backup key is ${fault}: ${key} is encrypted with the key of id ${neededId}, and ${own}; set backupKeyFile or TAOS_BACKUP_KEY on every dnode with an mnode, and restart it`,
  });
}
