/** A backup target in a folder. An object is written to a temporary name, synced and renamed. */
import { randomUUID } from 'node:crypto';
import fs, { type FileHandle } from 'node:fs/promises';
import path from 'node:path';
import { isMissingFile, isSystemError, withErrorName } from '@tdnode/common';
import {
  byKey,
  targetError,
  type ByteRange,
  type Chunks,
  type ObjectStore,
  type StoredObject,
} from './object-store.ts';

const UNFINISHED = '.unfinished';
/** An unfinished object that has not changed for this long was left by a crash, ms. */
const ABANDONED_MS = 3_600_000;

/**
 * Keeps the open files reachable. Node.js ends the process if it collects an open `FileHandle`, as
 * it would when a write waits for bytes that never arrive.
 */
const openFiles = new Set<FileHandle>();

/**
 * An `ObjectStore` in a folder. The folder must exist: if its file system is not mounted, backups
 * must fail instead of filling another disk.
 */
export class FolderStore implements ObjectStore {
  readonly #root: string;

  constructor(root: string) {
    this.#root = path.resolve(root);
  }

  put(key: string, _size: number, chunks: Chunks): Promise<void> {
    return attempt('write', key, async () => {
      const file = path.join(this.#root, key);
      await this.#makeFolder(path.dirname(file));
      const unfinished = `${file}.${randomUUID().slice(0, 8)}${UNFINISHED}`;
      const handle = await openFile(unfinished, 'wx', 0o600);
      try {
        for await (const chunk of chunks) await handle.writeFile(chunk);
        await handle.datasync();
        await fs.rename(unfinished, file);
      } finally {
        await closeFile(handle);
        await fs.rm(unfinished, { force: true });
      }
      await syncFolder(path.dirname(file));
    });
  }

  get(
    key: string,
    _signal: AbortSignal,
    range?: ByteRange,
  ): Promise<Uint8Array<ArrayBuffer> | undefined> {
    return attempt('read', key, async () => {
      const handle = await this.#unlessAbsent(openFile(path.join(this.#root, key)));
      if (handle === undefined) return undefined;
      try {
        const { offset, length } = range ?? { offset: 0, length: (await handle.stat()).size };
        const bytes = new Uint8Array(length);
        let filled = 0;
        while (filled < length) {
          const { bytesRead } = await handle.read(bytes, filled, length - filled, offset + filled);
          if (bytesRead === 0) break;
          filled += bytesRead;
        }
        return bytes.subarray(0, filled);
      } finally {
        await closeFile(handle);
      }
    });
  }

  list(prefix: string): Promise<StoredObject[]> {
    return attempt('list', prefix, async () => {
      const folder = path.join(this.#root, prefix);
      const names = await this.#unlessAbsent(fs.readdir(folder, { recursive: true }));
      const objects: StoredObject[] = [];
      for (const name of names ?? []) {
        const file = path.join(folder, name);
        const stats = await this.#unlessAbsent(fs.stat(file));
        if (stats?.isFile() !== true) continue;
        if (!name.endsWith(UNFINISHED)) objects.push({ key: prefix + name, size: stats.size });
        else if (Date.now() - stats.mtimeMs > ABANDONED_MS) await fs.rm(file, { force: true });
      }
      return objects.sort(byKey);
    });
  }

  async remove(keys: readonly string[]): Promise<void> {
    for (const key of keys)
      await attempt('remove', key, () => fs.rm(path.join(this.#root, key), { force: true }));
  }

  /** Creates the folders below the root, syncing each directory entry. */
  async #makeFolder(folder: string): Promise<void> {
    if (folder === this.#root) return fs.access(folder);
    if ((await this.#unlessAbsent(fs.stat(folder))) !== undefined) return undefined;
    await this.#makeFolder(path.dirname(folder));
    // Not recursive, which would create the root again if it has just gone away.
    await fs.mkdir(folder).catch(ignoreExisting);
    return syncFolder(path.dirname(folder));
  }

  /** Undefined for a file that is absent. Throws if the root is, or the target would seem to be empty. */
  async #unlessAbsent<T>(call: Promise<T>): Promise<T | undefined> {
    try {
      return await call;
    } catch (error) {
      if (!isMissingFile(error)) throw error;
      await fs.access(this.#root);
      return undefined;
    }
  }
}

async function openFile(file: string, flags = 'r', mode?: number): Promise<FileHandle> {
  const handle = await fs.open(file, flags, mode);
  openFiles.add(handle);
  return handle;
}

async function closeFile(handle: FileHandle): Promise<void> {
  try {
    await handle.close();
  } finally {
    openFiles.delete(handle);
  }
}

async function syncFolder(folder: string): Promise<void> {
  const handle = await openFile(folder);
  try {
    await handle.sync();
  } finally {
    await closeFile(handle);
  }
}

/** Another write may have created the folder meanwhile. */
function ignoreExisting(error: NodeJS.ErrnoException): void {
  if (error.code !== 'EEXIST') throw error;
}

/** Reports a system error without its path, which would reveal the target. */
async function attempt<T>(action: string, key: string, work: () => Promise<T>): Promise<T> {
  try {
    return await work();
  } catch (error) {
    if (!isSystemError(error)) throw error;
    const { syscall, message }: NodeJS.ErrnoException = withErrorName(error);
    const isAbsent = isMissingFile(error) && syscall === 'access';
    throw targetError(action, key, isAbsent ? 'its folder does not exist' : message.split(',')[0]!);
  }
}
