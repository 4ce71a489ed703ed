import type { FileHandle, FileLister, FileSystem, OpenMode, Random } from '@tdnode/common';
import { Inode } from './inode.ts';

/** What a crash does with unsynced state. */
export type Fate = 'drop' | 'keep' | 'random';

/** How `crash` treats unsynced bytes and unsynced names. The fate 'random' requires `random`. */
export interface CrashOptions {
  readonly data: Fate;
  readonly names: Fate;
  readonly random?: Random;
}

type Entry = Inode | 'folder';

/** One change to the directory tree, replayable on a table of names. */
interface NameOperation {
  readonly folder: string;
  /** A folder that the operation removes, which cancels the pending operations inside it. */
  readonly removes?: string;
  apply(names: Map<string, Entry>): void;
}

/**
 * An in-memory file system that simulates power failures. Paths are absolute, and `/` always
 * exists.
 *
 * A name points to an inode, which has both the visible bytes and those of the last `sync`. Changes
 * to names are queued as operations, and `syncFolder` makes those of one folder durable. `crash`
 * builds the file system that a machine would find after a power failure:
 * - Unsynced bytes are dropped, kept, or (`random`) kept page by page, in any order and possibly
 *   torn.
 * - Bytes whose sync has failed are lost, whatever the fate (see `Inode.failSync`).
 * - Unsynced names are undone, kept, or (`random`) kept one by one.
 *
 * A folder's own name belongs to its parent, so without `syncFolder(parent)` the whole folder may
 * be lost.
 */
export class MemoryFileSystem implements FileSystem {
  #names = new Map<string, Entry>([['/', 'folder']]);
  #durableNames = new Map<string, Entry>([['/', 'folder']]);
  #pending: NameOperation[] = [];
  /** The most that `freeBytes` reports. It fails no write. */
  free = Infinity;
  /** Writes beyond this total size fail with ENOSPC. */
  capacity = Infinity;
  /** Whether `freeBytes` shows the space of removed files only after `commit`, as on btrfs. */
  freesLate = false;
  #uncommittedBytes = 0;
  /**
   * Schedules the completion of a background sync. If unset, handles have no `syncLater` and all
   * syncs block.
   */
  later: ((work: () => void) => void) | undefined;
  readonly #openHandles = new Map<MemoryFileHandle, string>();
  /**
   * Paths of handles that were used after being closed. Linux may have reused the descriptor for
   * another file or socket, so this is a bug even if the error is caught.
   */
  readonly misuses: string[] = [];

  /** Paths of handles that were opened and not closed. */
  get openPaths(): string[] {
    return [...this.#openHandles.values()];
  }

  open(path: string, mode: OpenMode): FileHandle {
    const name = normal(path);
    let entry = this.#names.get(name);
    if (entry === 'folder') throw fileError('EISDIR', 'open', path);
    if (entry === undefined) {
      if (mode !== 'create') throw fileError('ENOENT', 'open', path);
      this.#requireFolder(parentOf(name), 'open', path);
      const inode = new Inode();
      this.#change(parentOf(name), (names) => void names.set(name, inode));
      entry = inode;
    } else if (mode === 'create') {
      entry.truncate(0);
    }
    const handle = new MemoryFileHandle(entry, mode !== 'read', {
      closed: (self) => this.#openHandles.delete(self),
      misused: () => this.misuses.push(name),
      grows: (bytes) => {
        if (bytes > this.#unusedBytes()) throw fileError('ENOSPC', 'write', path);
      },
      later: this.later,
    });
    this.#openHandles.set(handle, name);
    return handle;
  }

  readFile(path: string): Uint8Array<ArrayBuffer> {
    return new Uint8Array(this.#file(path, 'open').visible());
  }

  exists(path: string): boolean {
    return this.#names.has(normal(path));
  }

  list(path: string): string[] {
    const folder = normal(path);
    this.#requireFolder(folder, 'scandir', path);
    const found: string[] = [];
    for (const name of this.#names.keys()) {
      if (name !== '/' && parentOf(name) === folder)
        found.push(name.slice(name.lastIndexOf('/') + 1));
    }
    return found.sort();
  }

  makeFolder(path: string): void {
    const name = normal(path);
    if (this.#names.has(name)) {
      this.#requireFolder(name, 'mkdir', path);
      return;
    }
    this.makeFolder(parentOf(name));
    this.#change(parentOf(name), (names) => void names.set(name, 'folder'));
  }

  rename(from: string, to: string): void {
    const source = normal(from);
    const target = normal(to);
    if (!this.#names.has(source)) throw fileError('ENOENT', 'rename', from);
    this.#requireFolder(parentOf(target), 'rename', to);
    this.#change(parentOf(target), (names) => moveTree(names, source, target));
  }

  unlink(path: string): void {
    this.#file(path, 'unlink');
    if (this.freesLate) this.#uncommittedBytes += this.ownBytes(path);
    const name = normal(path);
    this.#change(parentOf(name), (names) => void names.delete(name));
  }

  link(from: string, to: string): void {
    const inode = this.#file(from, 'link');
    const name = normal(to);
    if (this.#names.has(name)) throw fileError('EEXIST', 'link', to);
    this.#requireFolder(parentOf(name), 'link', to);
    this.#change(parentOf(name), (names) => void names.set(name, inode));
  }

  removeFolder(path: string): void {
    const name = normal(path);
    if (!this.#names.has(name)) return;
    if (this.freesLate) this.#uncommittedBytes += this.ownBytes(path);
    this.#change(parentOf(name), (names) => removeTree(names, name), name);
  }

  syncFolder(path: string): void {
    const folder = normal(path);
    this.#requireFolder(folder, 'fsync', path);
    const pending = this.#pending;
    this.#pending = [];
    for (const operation of pending) {
      if (operation.folder !== folder) {
        this.#pending.push(operation);
        continue;
      }
      operation.apply(this.#durableNames);
      const { removes } = operation;
      if (removes !== undefined)
        this.#pending = this.#pending.filter((older) => !isWithin(older.folder, removes));
    }
  }

  freeBytes(): number {
    return Math.min(this.free, Math.max(0, this.#unusedBytes() - this.#uncommittedBytes));
  }

  /** Returns 0, for an unknown size, unless it has a `capacity`. */
  totalBytes(): number {
    return this.capacity === Infinity ? 0 : this.capacity;
  }

  ownBytes(path: string): number {
    const root = normal(path);
    const inside = new Set<Entry>();
    for (const [name, entry] of this.#names) if (isWithin(name, root)) inside.add(entry);
    for (const [name, entry] of this.#names) if (!isWithin(name, root)) inside.delete(entry);
    let bytes = 0;
    for (const entry of inside) if (entry !== 'folder') bytes += entry.visible().length;
    return bytes;
  }

  /** Shows the space that `freesLate` has held back. */
  commit(): void {
    this.#uncommittedBytes = 0;
  }

  /** The size of all files, including removed ones that are open. A linked file counts once. */
  get usedBytes(): number {
    const entries = new Set(this.#names.values());
    for (const handle of this.#openHandles.keys()) entries.add(handle.inode);
    let bytes = 0;
    for (const entry of entries) if (entry !== 'folder') bytes += entry.visible().length;
    return bytes;
  }

  /** Lists the same files. */
  get lister(): FileLister {
    return {
      list: async (folder) => this.list(folder),
      stat: async (path) => {
        const inode = this.#names.get(normal(path));
        if (inode === undefined) throw fileError('ENOENT', 'stat', path);
        if (inode === 'folder') return { isFolder: true, bytes: 0, inode, links: 1 };
        let links = 0;
        for (const entry of this.#names.values()) if (entry === inode) links++;
        return { isFolder: false, bytes: inode.visible().length, inode, links };
      },
    };
  }

  /** Forgets all open handles, as when their process dies. */
  endProcess(): void {
    this.#openHandles.clear();
  }

  /** Makes everything durable, typically at the end of a test's setup. */
  syncAll(): void {
    for (const operation of this.#pending) operation.apply(this.#durableNames);
    this.#pending = [];
    for (const entry of this.#names.values()) if (entry !== 'folder') entry.sync();
  }

  /** Returns the file system as it would be after a power failure now. This one is not modified. */
  crash(options: CrashOptions): MemoryFileSystem {
    const names = new Map(this.#durableNames);
    for (const operation of this.#pending) {
      if (survives(options.names, options.random)) operation.apply(names);
    }
    const after = new MemoryFileSystem();
    after.capacity = this.capacity;
    const copies = new Map<Inode, Inode>();
    for (const [name, entry] of names) {
      if (!hasAllParents(names, name)) continue;
      let copy: Entry = 'folder';
      if (entry !== 'folder') {
        copy = copies.get(entry) ?? Inode.durable(crashedBytes(entry, options));
        copies.set(entry, copy);
      }
      after.#names.set(name, copy);
      after.#durableNames.set(name, copy);
    }
    return after;
  }

  /** Modifies a file's visible and durable bytes, as a failing disk would. */
  damage(path: string, change: (bytes: Uint8Array) => Uint8Array | void): void {
    const inode = this.#file(path, 'damage');
    const bytes = new Uint8Array(inode.visible());
    inode.replace(change(bytes) ?? bytes);
  }

  #unusedBytes(): number {
    return this.capacity === Infinity ? Infinity : Math.max(0, this.capacity - this.usedBytes);
  }

  #file(path: string, call: string): Inode {
    const entry = this.#names.get(normal(path));
    if (entry === undefined) throw fileError('ENOENT', call, path);
    if (entry === 'folder') throw fileError('EISDIR', call, path);
    return entry;
  }

  #requireFolder(name: string, call: string, path: string): void {
    const entry = this.#names.get(name);
    if (entry === undefined) throw fileError('ENOENT', call, path);
    if (entry !== 'folder') throw fileError('ENOTDIR', call, path);
  }

  #change(folder: string, apply: (names: Map<string, Entry>) => void, removes?: string): void {
    apply(this.#names);
    this.#pending.push({ folder, apply, ...(removes === undefined ? {} : { removes }) });
  }
}

/** Callbacks for a handle's closing and for uses after it. */
interface HandleOwner {
  closed(handle: MemoryFileHandle): void;
  misused(): void;
  /** Throws if the file may not grow by `bytes`. */
  grows(bytes: number): void;
  readonly later: ((work: () => void) => void) | undefined;
}

/** An open file of a `MemoryFileSystem`. */
export class MemoryFileHandle implements FileHandle {
  readonly inode: Inode;
  readonly #writable: boolean;
  readonly #owner: HandleOwner;
  #closed = false;
  readonly syncLater?: NonNullable<FileHandle['syncLater']>;

  constructor(inode: Inode, writable: boolean, owner: HandleOwner) {
    this.inode = inode;
    this.#writable = writable;
    this.#owner = owner;
    const { later } = owner;
    if (later !== undefined) this.syncLater = (done) => this.syncLaterWith(undefined, done);
  }

  /** Runs a background sync, which fails with `error` if there is one. */
  syncLaterWith(error: Error | undefined, done: (error: Error | undefined) => void): void {
    this.#check(false);
    const sync = this.inode.beginSync();
    this.#owner.later!(() => {
      if (error === undefined) sync.succeed();
      else sync.fail();
      if (!this.#closed) done(error);
    });
  }

  #check(writes: boolean): void {
    if (this.#closed) this.#owner.misused();
    if (this.#closed || (writes && !this.#writable)) throw fileError('EBADF', 'handle', '');
  }

  write(bytes: Uint8Array, position: number): void {
    this.#check(true);
    this.#owner.grows(position + bytes.length - this.inode.visible().length);
    this.inode.write(bytes, position);
  }

  writev(parts: readonly Uint8Array[], position: number): void {
    let at = position;
    for (const part of parts) {
      this.write(part, at);
      at += part.length;
    }
  }

  read(into: Uint8Array, position: number): number {
    this.#check(false);
    const bytes = this.inode.visible();
    const part = bytes.subarray(Math.min(position, bytes.length), position + into.length);
    into.set(part);
    return part.length;
  }

  size(): number {
    this.#check(false);
    return this.inode.visible().length;
  }

  truncate(size: number): void {
    this.#check(true);
    this.inode.truncate(size);
  }

  sync(): void {
    this.#check(false);
    this.inode.sync();
  }

  close(): void {
    if (this.#closed) return;
    this.#closed = true;
    this.#owner.closed(this);
  }

  [Symbol.dispose](): void {
    this.close();
  }
}

/** Creates an error like those of Node's `fs` functions. */
export function fileError(code: string, call: string, path: string): Error {
  return Object.assign(new Error(`${code}: ${call} '${path}'`), { code, syscall: call, path });
}

function survives(fate: Fate, random: Random | undefined): boolean {
  if (fate === 'random') return random!.next() < 0.5;
  return fate === 'keep';
}

function crashedBytes(inode: Inode, options: CrashOptions): Uint8Array {
  if (options.data === 'random') return inode.torn(options.random!);
  return options.data === 'keep' ? inode.writtenBack() : inode.onDisk();
}

/**
 * Matches paths that need normalizing: relative, or with an empty part, a `.` or a trailing slash.
 */
const UNUSUAL = /^[^/]|\/(?:\/|\.(?:\/|$)|$)/;

function normal(path: string): string {
  if (!UNUSUAL.test(path)) return path;
  const parts = path.split('/').filter((part) => part !== '' && part !== '.');
  return `/${parts.join('/')}`;
}

function parentOf(name: string): string {
  return name.slice(0, name.lastIndexOf('/')) || '/';
}

function hasAllParents(names: Map<string, Entry>, name: string): boolean {
  for (let at = name; at !== '/'; at = parentOf(at)) {
    if (names.get(parentOf(at)) !== 'folder') return false;
  }
  return true;
}

function removeTree(names: Map<string, Entry>, root: string): void {
  for (const name of names.keys()) if (isWithin(name, root)) names.delete(name);
}

function isWithin(name: string, root: string): boolean {
  return name === root || name.startsWith(`${root}/`);
}

/** Moves a file or a folder with its content. Does nothing if a crash lost the source. */
function moveTree(names: Map<string, Entry>, from: string, to: string): void {
  const moved = [...names].filter(([name]) => isWithin(name, from));
  if (moved.length === 0) return;
  removeTree(names, to);
  for (const [name, entry] of moved) {
    names.delete(name);
    names.set(to + name.slice(from.length), entry);
  }
}
