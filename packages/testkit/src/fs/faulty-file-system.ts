import type { FileHandle, FileSystem, OpenMode } from '@tdnode/common';
import { MemoryFileHandle, fileError } from './memory-file-system.ts';

/** Thrown by every call after the simulated crash. */
export class CrashError extends Error {
  override readonly name = 'CrashError';
}

/**
 * Operations that can fail. `write` includes `writev`. `open` is the opening of an existing file,
 * and is not counted. A `sync` fault also applies to `syncLater`.
 */
export type FileOperation =
  | 'open'
  | 'create'
  | 'write'
  | 'truncate'
  | 'sync'
  | 'syncLater'
  | 'rename'
  | 'unlink'
  | 'link'
  | 'makeFolder'
  | 'removeFolder'
  | 'syncFolder';

/** A fault to inject. */
export interface Fault {
  readonly operation: FileOperation;
  /** ENOSPC, EIO, … */
  readonly code: string;
  /** Number of matching operations that succeed first. Default: 0. */
  readonly after?: number;
  /** Number of operations that then fail. Default: 1. */
  readonly times?: number;
  /** Bytes of a failing write that still reach the file. Default: 0. */
  readonly shortBytes?: number;
  /** Restricts the fault to paths that contain this. */
  readonly pathPart?: string;
}

interface ArmedFault {
  readonly fault: Fault;
  after: number;
  times: number;
}

/**
 * Wraps a file system for fault injection. It counts the operations that modify the disk, and makes
 * chosen ones fail with an error code, after a short write, or by a simulated crash.
 *
 * Reads from open files are neither counted nor failed until the crash, after which every call
 * throws CrashError. The operation at which the crash occurs is not executed; partial effects are
 * modelled by the underlying file system (`MemoryFileSystem.crash`). On that file system, the bytes
 * of a failed sync stay readable but never become durable, as on Linux.
 */
export class FaultyFileSystem implements FileSystem {
  readonly #inner: FileSystem;
  #operations = 0;
  #stopAt = Infinity;
  #faults: ArmedFault[] = [];
  /** Called before each operation that modifies the disk. */
  onOperation: ((operation: FileOperation, path: string) => void) | undefined;

  constructor(inner: FileSystem) {
    this.#inner = inner;
  }

  /** Operations counted so far, including failed ones. */
  get operations(): number {
    return this.#operations;
  }

  /** Whether the simulated crash has occurred. */
  get crashed(): boolean {
    return this.#operations > this.#stopAt;
  }

  /** Lets `count` more operations succeed; after that every call throws CrashError. */
  stopAfter(count: number): void {
    this.#stopAt = this.#operations + count;
  }

  /** Arms one fault; several may be armed. */
  fail(fault: Fault): void {
    this.#faults.push({ fault, after: fault.after ?? 0, times: fault.times ?? 1 });
  }

  /** Disarms all faults. */
  heal(): void {
    this.#faults = [];
  }

  /**
   * Counts an operation and throws if it is to fail. `short` is called with the bytes of a failing
   * write that still reach the file.
   */
  step(operation: FileOperation, path: string, short?: (bytes: number) => void): void {
    this.assertAlive();
    this.#operations++;
    this.assertAlive();
    this.onOperation?.(operation, path);
    this.#injectFault(operation, path, short);
  }

  #injectFault(operation: FileOperation, path: string, short?: (bytes: number) => void): void {
    const kind = operation === 'syncLater' ? 'sync' : operation;
    for (const armed of this.#faults) {
      const { fault } = armed;
      if (fault.operation !== kind || !path.includes(fault.pathPart ?? '')) continue;
      if (armed.after-- > 0 || armed.times <= 0) continue;
      armed.times--;
      if (fault.shortBytes !== undefined) short?.(fault.shortBytes);
      throw fileError(fault.code, operation, path);
    }
  }

  /** Throws CrashError after the crash. */
  assertAlive(): void {
    if (this.crashed) throw new CrashError(`stopped before operation ${this.#operations}`);
  }

  open(path: string, mode: OpenMode): FileHandle {
    if (mode === 'create') this.step('create', path);
    else this.#open(path);
    return new FaultyFileHandle(this, this.#inner.open(path, mode), path);
  }

  #open(path: string): void {
    this.assertAlive();
    this.#injectFault('open', path);
  }

  readFile(path: string): Uint8Array<ArrayBuffer> {
    this.#open(path);
    return this.#inner.readFile(path);
  }

  freeBytes(path: string): number {
    this.assertAlive();
    return this.#inner.freeBytes?.(path) ?? Infinity;
  }

  exists(path: string): boolean {
    this.assertAlive();
    return this.#inner.exists(path);
  }

  list(path: string): string[] {
    this.assertAlive();
    return this.#inner.list(path);
  }

  makeFolder(path: string): void {
    this.step('makeFolder', path);
    this.#inner.makeFolder(path);
  }

  rename(from: string, to: string): void {
    this.step('rename', to);
    this.#inner.rename(from, to);
  }

  unlink(path: string): void {
    this.step('unlink', path);
    this.#inner.unlink(path);
  }

  link(from: string, to: string): void {
    this.step('link', to);
    this.#inner.link!(from, to);
  }

  removeFolder(path: string): void {
    this.step('removeFolder', path);
    this.#inner.removeFolder(path);
  }

  syncFolder(path: string): void {
    this.step('syncFolder', path);
    this.#inner.syncFolder(path);
  }
}

class FaultyFileHandle implements FileHandle {
  readonly #owner: FaultyFileSystem;
  readonly #inner: FileHandle;
  readonly #path: string;
  readonly syncLater?: NonNullable<FileHandle['syncLater']>;

  constructor(owner: FaultyFileSystem, inner: FileHandle, path: string) {
    this.#owner = owner;
    this.#inner = inner;
    this.#path = path;
    if (inner.syncLater !== undefined) this.syncLater = (done) => this.#syncLater(done);
  }

  #syncLater(done: (error: Error | undefined) => void): void {
    const inner = this.#inner;
    const failure = this.#failureOf('syncLater');
    if (inner instanceof MemoryFileHandle) inner.syncLaterWith(failure, done);
    else inner.syncLater!((error) => done(failure ?? error));
  }

  /** Counts a sync, and returns the error with which it is to fail. Throws CrashError. */
  #failureOf(operation: 'sync' | 'syncLater'): Error | undefined {
    try {
      this.#owner.step(operation, this.#path);
      return undefined;
    } catch (error) {
      if (error instanceof CrashError) throw error;
      return error as Error;
    }
  }

  write(bytes: Uint8Array, position: number): void {
    this.writev([bytes], position);
  }

  writev(parts: readonly Uint8Array[], position: number): void {
    this.#owner.step('write', this.#path, (bytes) => {
      let at = position;
      for (const part of parts) {
        const piece = part.subarray(0, Math.max(0, bytes - (at - position)));
        if (piece.length > 0) this.#inner.write(piece, at);
        at += part.length;
      }
    });
    this.#inner.writev(parts, position);
  }

  read(into: Uint8Array, position: number): number {
    this.#owner.assertAlive();
    return this.#inner.read(into, position);
  }

  size(): number {
    this.#owner.assertAlive();
    return this.#inner.size();
  }

  truncate(size: number): void {
    this.#owner.step('truncate', this.#path);
    this.#inner.truncate(size);
  }

  sync(): void {
    const inner = this.#inner;
    const failure = this.#failureOf('sync');
    if (failure === undefined) return inner.sync();
    if (inner instanceof MemoryFileHandle) inner.inode.failSync();
    throw failure;
  }

  close(): void {
    this.#inner.close();
  }

  [Symbol.dispose](): void {
    this.close();
  }
}
