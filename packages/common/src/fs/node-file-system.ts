/** Implements `FileSystem` with the synchronous calls of `node:fs`. */
import * as fs from 'node:fs';
import type { FileHandle, FileSystem, OpenMode } from './file-system.ts';
import { readVolumeSpaceSync } from './volume-space.ts';

const flags: { readonly [M in OpenMode]: string } = { read: 'r', write: 'r+', create: 'w+' };

/** The maximum number of parts per writev call (IOV_MAX on Linux). */
const PARTS_PER_CALL = 1024;

/** The unit of `blocks` in the result of `stat`. */
const STAT_BLOCK_BYTES = 512;

class NodeFileHandle implements FileHandle {
  readonly #path: string;
  readonly #descriptor: number;
  #isClosed = false;

  constructor(path: string, descriptor: number) {
    this.#path = path;
    this.#descriptor = descriptor;
  }

  /**
   * Throws after `close`, because the operating system reuses the descriptor's number for the next
   * file or socket.
   */
  get #fd(): number {
    if (this.#isClosed) throw closedError(this.#path);
    return this.#descriptor;
  }

  write(bytes: Uint8Array, position: number): void {
    const fd = this.#fd;
    let done = 0;
    while (done < bytes.length) {
      done += fs.writeSync(fd, bytes, done, bytes.length - done, position + done);
    }
  }

  writev(parts: readonly Uint8Array[], position: number): void {
    let at = position;
    for (let from = 0; from < parts.length; from += PARTS_PER_CALL) {
      at += this.#writeSome(parts.slice(from, from + PARTS_PER_CALL), at);
    }
  }

  #writeSome(parts: readonly Uint8Array[], position: number): number {
    let total = 0;
    for (const part of parts) total += part.length;
    let done = fs.writevSync(this.#fd, parts, position);
    if (done === total) return total;
    // A short write: write the remainder part by part.
    let skipped = 0;
    for (const part of parts) {
      const from = Math.max(0, done - skipped);
      if (from < part.length) {
        this.write(part.subarray(from), position + skipped + from);
        done = skipped + part.length;
      }
      skipped += part.length;
    }
    return total;
  }

  read(into: Uint8Array, position: number): number {
    const fd = this.#fd;
    let done = 0;
    while (done < into.length) {
      const count = fs.readSync(fd, into, done, into.length - done, position + done);
      if (count === 0) break;
      done += count;
    }
    return done;
  }

  size(): number {
    return fs.fstatSync(this.#fd).size;
  }

  truncate(size: number): void {
    fs.ftruncateSync(this.#fd, size);
  }

  sync(): void {
    fs.fdatasyncSync(this.#fd);
  }

  /**
   * Syncs through a separate descriptor. The kernel reports a writeback error only once per
   * descriptor, so on a shared descriptor this call could consume an error that a concurrent `sync`
   * must see too.
   */
  syncLater(done: (error: Error | undefined) => void): void {
    const notify = (error: Error | undefined): void => {
      if (!this.#isClosed) done(error);
    };
    const handleFd = this.#fd;
    let fd: number;
    try {
      fd = fs.openSync(this.#path, 'r');
    } catch {
      // The open failed, probably for lack of descriptors. That says nothing about the data, so
      // sync on this thread instead.
      const error = failureOf(() => fs.fdatasyncSync(handleFd));
      setImmediate(() => notify(error));
      return;
    }
    fs.fdatasync(fd, (error) => {
      fs.closeSync(fd);
      notify(error ?? undefined);
    });
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    fs.closeSync(this.#descriptor);
  }

  [Symbol.dispose](): void {
    this.close();
  }
}

function closedError(path: string): Error {
  return Object.assign(new Error(`EBADF: ${path} is used after it was closed`), { code: 'EBADF' });
}

function failureOf(action: () => void): Error | undefined {
  try {
    action();
    return undefined;
  } catch (error) {
    return error as Error;
  }
}

function ownBytes(root: string): number {
  const namesByInode = new Map<number, number>();
  const paths = [root];
  let bytes = 0;
  for (const path of paths) {
    const stats = fs.lstatSync(path, { throwIfNoEntry: false });
    if (stats === undefined) continue;
    if (stats.isDirectory()) {
      for (const name of fs.readdirSync(path)) paths.push(`${path}/${name}`);
      continue;
    }
    const names = (namesByInode.get(stats.ino) ?? 0) + 1;
    namesByInode.set(stats.ino, names);
    // Count a file when the last of its hard links is seen. If a link lies outside `root`, that
    // never happens, and removing `root` would not free the file.
    if (names === stats.nlink) bytes += stats.blocks * STAT_BLOCK_BYTES;
  }
  return bytes;
}

/** The real file system. Only programs and engine threads use it directly. */
export const nodeFileSystem: FileSystem = {
  open: (path, mode, permissions) =>
    new NodeFileHandle(path, fs.openSync(path, flags[mode], permissions)),
  readFile: (path) => new Uint8Array(fs.readFileSync(path)),
  exists: (path) => fs.existsSync(path),
  list: (path) => fs.readdirSync(path).sort(),
  makeFolder: (path) => void fs.mkdirSync(path, { recursive: true }),
  rename: (from, to) => fs.renameSync(from, to),
  unlink: (path) => fs.unlinkSync(path),
  link: (from, to) => fs.linkSync(from, to),
  removeFolder: (path) => fs.rmSync(path, { recursive: true, force: true }),
  freeBytes: (path) => readVolumeSpaceSync(path).freeBytes,
  totalBytes: (path) => readVolumeSpaceSync(path).totalBytes,
  ownBytes,
  syncFolder: (path) => {
    const fd = fs.openSync(path, 'r');
    try {
      fs.fsyncSync(fd);
    } finally {
      fs.closeSync(fd);
    }
  },
};
