import { crc32 } from 'node:zlib';
import {
  diskAccountOf,
  tryLink,
  type CopyPrefetch,
  type DiskWork,
  type FileHandle,
  type FileSystem,
  type Reservation,
} from '@tdnode/common';
import type { KeptFile, SnapshotFile, StagedFile } from '../driver/state-machine.ts';
import { KeptFileCheck } from './kept-file-check.ts';

const NAME = /^[\w-][\w.-]*(\/[\w-][\w.-]*)*$/;
const READ_BYTES = 1024 * 1024;
/** Opening and renaming a file takes about as long as reading this many bytes. */
const FILE_COST_BYTES = 64 * 1024;

/** Whether a received file name is safe to use as a path within a machine's folder. */
export function isSafeName(name: string): boolean {
  return NAME.test(name);
}

/**
 * The folder in which the files of an incoming snapshot are assembled. A file's key, its name in
 * this folder, is made of its checksum, size and original name, so a new transfer from any sender
 * resumes where the last one stopped.
 *
 * Invariants:
 * - `<key>.part` is append-only. Bytes that survive a crash are trusted only once the whole file's
 *   checksum matches.
 * - `<key>.kept` is a hard link to an identical file that the state machine already has, and is not
 *   verified yet.
 * - `<key>` is complete, verified and synced.
 */
export class Staging {
  readonly #fs: FileSystem;
  readonly #folder: string;
  readonly #files: readonly SnapshotFile[];
  readonly #reservation: Reservation;
  #handle: FileHandle | undefined;
  /** The indexes of reused local files that are not verified yet. */
  #unchecked: number[] = [];
  #check: KeptFileCheck | undefined;
  /** The file being written, and its length so far. */
  #file = 0;
  #offset = 0;

  /**
   * Prepares to receive `files`. Reuses those that are already staged or among `kept`, the state
   * machine's current files, and removes all other staged files. Throws `NoRoomError`, as does
   * `write`, if the disk cannot spare the space.
   */
  constructor(
    fs: FileSystem,
    folder: string,
    files: readonly SnapshotFile[],
    kept: readonly KeptFile[] = [],
    work: DiskWork = 'rewrite',
  ) {
    this.#fs = fs;
    this.#folder = folder;
    this.#files = files;
    fs.makeFolder(folder);
    // Sync the parent first, so that the removal of an earlier folder of this name cannot take
    // effect after files here are synced.
    fs.syncFolder(folder.slice(0, folder.lastIndexOf('/')) || '/');
    // The previous process may have been killed between a rename and its sync, so make resumed
    // files durable first.
    fs.syncFolder(folder);
    const wanted = new Set(files.map(keyOf).flatMap((key) => [key, `${key}.part`, `${key}.kept`]));
    for (const name of fs.list(folder)) if (!wanted.has(name)) fs.unlink(`${folder}/${name}`);
    this.#linkKeptFiles(kept.filter((file) => wanted.has(keyOf(file))));
    this.#unchecked = [...files.keys()].filter((i) => fs.exists(`${this.#path(files[i]!)}.kept`));
    const missing = files.reduce((sum, file) => sum + this.#missingBytes(file), 0);
    this.#reservation = diskAccountOf(fs, folder).reserve(work, missing);
    try {
      this.#advance();
    } catch (error) {
      this.close();
      throw error;
    }
  }

  /**
   * The next missing range. Undefined if nothing is known to be missing; while `isChecking`, a
   * reused file may still fail verification and become missing.
   */
  get next():
    | { readonly file: number; readonly offset: number; readonly left: number }
    | undefined {
    const file = this.#files[this.#file];
    if (file === undefined) return undefined;
    return { file: this.#file, offset: this.#offset, left: file.size - this.#offset };
  }

  /** Whether reused local files remain to be verified. */
  get isChecking(): boolean {
    return this.#unchecked.length > 0;
  }

  /**
   * Verifies up to `bytes` of the reused files, as far as `prefetch` has loaded them. Returns the
   * names of corrupt ones, which must then be fetched.
   */
  check(bytes: number, prefetch?: CopyPrefetch): string[] {
    const corrupt: string[] = [];
    let left = bytes;
    while (this.isChecking && left > 0) {
      const index = this.#unchecked[0]!;
      const file = this.#files[index]!;
      const path = this.#path(file);
      this.#check ??= new KeptFileCheck(this.#fs, `${path}.kept`, file);
      const { result, read } = this.#check.run(left, prefetch);
      if (result === 'more') break;
      left -= read + FILE_COST_BYTES;
      this.#check = undefined;
      this.#unchecked.shift();
      if (result === 'sound') {
        this.#fs.rename(`${path}.kept`, path);
        continue;
      }
      this.#fs.unlink(`${path}.kept`);
      this.#goBackTo(index);
      corrupt.push(file.name);
    }
    if (!this.isChecking) this.#fs.syncFolder(this.#folder);
    return corrupt;
  }

  /**
   * Writes the new part of a chunk. Returns false if the chunk does not continue the current file.
   */
  write(file: number, offset: number, bytes: Uint8Array): boolean {
    const wanted = this.#files[this.#file];
    if (wanted === undefined || file !== this.#file || offset > this.#offset) return false;
    const end = offset + bytes.length;
    if (end > wanted.size || end <= this.#offset) return false;
    this.#reservation.spend(end - this.#offset);
    this.#handle!.write(bytes.subarray(this.#offset - offset), this.#offset);
    this.#offset = end;
    this.#advance();
    return true;
  }

  /** The files, once nothing is missing or unchecked. */
  staged(): StagedFile[] {
    return this.#files.map((file) => ({ name: file.name, path: this.#path(file) }));
  }

  /** Removes the folder, after the files were installed. */
  remove(): void {
    this.close();
    this.#fs.removeFolder(this.#folder);
  }

  close(): void {
    this.#reservation.release();
    this.#handle?.close();
    this.#handle = undefined;
    this.#check?.close();
    this.#check = undefined;
  }

  /**
   * Hard-links local files into the folder, so that they use no space and survive deletion by the
   * state machine. Files that cannot be linked are transferred.
   */
  #linkKeptFiles(kept: readonly KeptFile[]): void {
    const fs = this.#fs;
    for (const file of kept) {
      if (fs.exists(this.#path(file)) || fs.exists(`${this.#path(file)}.kept`)) continue;
      tryLink(fs, file.path, `${this.#path(file)}.kept`);
    }
  }

  #missingBytes(file: SnapshotFile): number {
    const path = this.#path(file);
    if (this.#fs.exists(path) || this.#fs.exists(`${path}.kept`)) return 0;
    if (!this.#fs.exists(`${path}.part`)) return file.size;
    const part = this.#fs.open(`${path}.part`, 'read');
    try {
      return Math.max(0, file.size - part.size());
    } finally {
      part.close();
    }
  }

  /** Finishes complete files and opens the next incomplete one. */
  #advance(): void {
    for (;;) {
      const file = this.#files[this.#file];
      if (file === undefined) return;
      const isHere = this.#fs.exists(this.#path(file)) || this.#unchecked.includes(this.#file);
      if (this.#handle === undefined && !isHere) this.#openPart(file);
      if (this.#handle !== undefined) {
        if (this.#offset < file.size) return;
        if (!this.#finish(file)) continue;
      }
      this.#file++;
      this.#offset = 0;
    }
  }

  /** Goes back to a file that failed verification. Partial files after it are resumed later. */
  #goBackTo(index: number): void {
    if (this.#file < index) return;
    this.#handle?.close();
    this.#handle = undefined;
    this.#file = index;
    this.#offset = 0;
    this.#advance();
  }

  #openPart(file: SnapshotFile): void {
    const path = `${this.#path(file)}.part`;
    this.#handle = this.#fs.open(path, this.#fs.exists(path) ? 'write' : 'create');
    this.#offset = this.#handle.size();
    if (this.#offset < file.size) return;
    // A part is synced only once it is complete. If that sync has failed, its checksum still
    // matches but its bytes never reach the disk, so a complete part is fetched again.
    this.#handle.truncate(0);
    this.#offset = 0;
  }

  /**
   * Renames a complete file to its final name. If its checksum is wrong, restarts it and returns
   * false.
   */
  #finish(file: SnapshotFile): boolean {
    const handle = this.#handle!;
    if (checksum(handle, file.size) !== file.crc) {
      handle.truncate(0);
      this.#offset = 0;
      if (file.size > 0) return false;
    }
    handle.sync();
    handle.close();
    this.#handle = undefined;
    this.#fs.rename(`${this.#path(file)}.part`, this.#path(file));
    this.#fs.syncFolder(this.#folder);
    return true;
  }

  #path(file: SnapshotFile): string {
    return `${this.#folder}/${keyOf(file)}`;
  }
}

function keyOf({ name, size, crc }: SnapshotFile): string {
  return `${crc.toString(16).padStart(8, '0')}-${size}-${name.replaceAll('/', '+')}`;
}

function checksum(handle: FileHandle, size: number): number {
  const buffer = new Uint8Array(Math.min(size, READ_BYTES));
  let crc = 0;
  for (let at = 0; at < size;) {
    const count = handle.read(buffer.subarray(0, Math.min(buffer.length, size - at)), at);
    if (count === 0) break;
    crc = crc32(buffer.subarray(0, count), crc);
    at += count;
  }
  return crc;
}
