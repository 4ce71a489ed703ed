/**
 * Pins a vnode's current files for another replica to copy: the manifest, its segments, the undo log
 * and the meta log (the table metadata in `meta/`). The meta log files are held open, so they stay
 * readable if they are replaced; later appends to them are not included. The segments, of which
 * there may be thousands, are reference-counted by the store instead.
 */
import { crc32 } from 'node:zlib';
import { isSystemError, type FileHandle, type FileRange, type FileSystem } from '@tdnode/common';
import type { SnapshotFile, SnapshotSource } from '@tdnode/sync';
import type { PinnedSegments } from '@tdnode/tsdb';

const READ_BYTES = 1024 * 1024;
const MANIFEST = 'tsdb/manifest';

/** The input of `openSnapshot`. */
export interface SnapshotOf {
  readonly fs: FileSystem;
  /** The vnode's folder. */
  readonly folder: string;
  /** The last version that the files cover. */
  readonly version: number;
  /**
   * The store's live segment files, already pinned; releasing the snapshot releases them. If
   * omitted, the snapshot has only the meta log.
   */
  readonly segments?: PinnedSegments;
  /** The files of the undo log, likewise. */
  readonly undo?: { readonly files: readonly PinnedFile[]; readonly release: () => void };
}

/** A snapshot file with its read function. */
export interface PinnedFile extends SnapshotFile {
  read(into: Uint8Array, position: number): number;
}

/** Pins the files of a vnode until the snapshot is released. */
export function openSnapshot({ fs, folder, version, segments, undo }: SnapshotOf): SnapshotSource {
  const handles: FileHandle[] = [];
  const release = (): void => {
    for (const handle of handles.splice(0)) handle.close();
    segments?.release();
    undo?.release();
  };
  const hold = (name: string): PinnedFile => {
    const handle = fs.open(`${folder}/${name}`, 'read');
    handles.push(handle);
    const size = handle.size();
    const read = (into: Uint8Array, position: number): number => handle.read(into, position);
    return { name, size, crc: checksum(handle, size), read };
  };
  try {
    const files: PinnedFile[] = [
      ...metaLogNames(fs, folder).map(hold),
      ...(segments?.files ?? []).map((file) => ({
        name: `tsdb/${file.name}`,
        size: file.size,
        crc: file.crc,
        read: (into: Uint8Array, position: number) => file.read(into, position),
      })),
      ...(undo?.files ?? []),
      // The manifest comes last, and is omitted before the first flush, when there is none.
      ...(version > 0 && segments !== undefined ? [inMemory(MANIFEST, segments.manifest)] : []),
    ];
    const read = (file: number, offset: number, length: number): Uint8Array => {
      const pinned = files[file]!;
      const bytes = new Uint8Array(Math.max(0, Math.min(length, pinned.size - offset)));
      return bytes.subarray(0, pinned.read(bytes, offset));
    };
    const pathOf = (file: number): string | undefined => {
      const { name } = files[file]!;
      return name === MANIFEST ? undefined : `${folder}/${name}`;
    };
    return { version, files, read, pathOf, release };
  } catch (error) {
    release();
    throw error;
  }
}

/** The files that opening a snapshot reads in full. */
export function metaLogRanges(fs: FileSystem, folder: string): FileRange[] {
  try {
    return metaLogNames(fs, folder).map((name) => wholeFile(fs, `${folder}/${name}`));
  } catch (error) {
    // Opening the snapshot meets the same error, and knows whether it means damage.
    if (isSystemError(error)) return [];
    throw error;
  }
}

function wholeFile(fs: FileSystem, path: string): FileRange {
  using handle = fs.open(path, 'read');
  return { path, position: 0, length: handle.size() };
}

function metaLogNames(fs: FileSystem, folder: string): string[] {
  const names = fs.list(`${folder}/meta`).filter((name) => name.endsWith('.log'));
  return names.map((name) => `meta/${name}`);
}

function inMemory(name: string, bytes: Uint8Array): PinnedFile {
  const read = (into: Uint8Array, position: number): number => {
    const part = bytes.subarray(position, position + into.length);
    into.set(part);
    return part.length;
  };
  return { name, size: bytes.length, crc: crc32(bytes), read };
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
