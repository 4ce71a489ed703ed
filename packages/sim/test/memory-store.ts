/** A backup target in memory. */
import type { ObjectStore, StoredObject } from '@tdnode/backup-store';

export class MemoryStore implements ObjectStore {
  readonly #objects = new Map<string, Buffer>();

  async put(
    key: string,
    _size: number,
    chunks: AsyncIterable<Uint8Array> | Iterable<Uint8Array>,
  ): Promise<void> {
    const all: Uint8Array[] = [];
    for await (const chunk of chunks) all.push(chunk);
    this.#objects.set(key, Buffer.concat(all));
  }

  async get(
    key: string,
    _signal: AbortSignal,
    range = { offset: 0, length: Infinity },
  ): Promise<Uint8Array<ArrayBuffer> | undefined> {
    const bytes = this.#objects.get(key);
    return bytes && new Uint8Array(bytes.subarray(range.offset, range.offset + range.length));
  }

  async list(prefix: string): Promise<StoredObject[]> {
    const keys = [...this.#objects.keys()].filter((key) => key.startsWith(prefix)).sort();
    return keys.map((key) => ({ key, size: this.#objects.get(key)!.length }));
  }

  async remove(keys: readonly string[]): Promise<void> {
    for (const key of keys) this.#objects.delete(key);
  }
}
