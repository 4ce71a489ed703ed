/**
 * The files in a vnode's folder `undo` (docs/internals/formats/undo.md). Their names say all that
 * is needed to list, trim and transfer them, so opening the folder reads no file.
 */
import { crc32 } from 'node:zlib';
import { CorruptionError, assert, type FileSystem } from '@tdnode/common';
import { isIoError, type SegmentEntry } from '@tdnode/tsdb';
import type { PinnedFile } from '../replication/snapshot.ts';
import type { SizedFile } from './undo-usage.ts';

/** The folder's name within that of its vnode. */
export const UNDO_FOLDER = 'undo';

const SEALED_NAME = /^(\d+)-(\d+)-(\d+)-(\d+)\.undo$/;
const LINK_NAME = /^(\d+)-\d+-(\d+)\.seg$/;

/** The frames of one statement from the WAL records between two flushes. */
export interface UndoFile {
  /** The first and the last of those records. */
  readonly first: number;
  last: number;
  crc: number;
  name: string;
  /** Its length so far, until it is sealed. A sealed file is synced, and never changes. */
  unsealedBytes: number | undefined;
}

interface StatementFiles {
  /** Oldest first. Only the last can be unsealed. */
  readonly files: UndoFile[];
  /** The checksums of its links to segment files, by name. */
  readonly links: Map<string, number>;
}

/** The files that belong to a snapshot. They stay on disk until `release`, which may be repeated. */
export interface PinnedUndoFiles {
  readonly files: readonly PinnedFile[];
  readonly release: () => void;
}

/** The name of a statement's link to a segment file. */
export function linkName(undoId: number, { seq, info }: SegmentEntry): string {
  return `${undoId}-${seq}-${info.crc}.seg`;
}

/**
 * Lists, appends to and removes the files. Its methods throw I/O errors.
 *
 * Invariants: a statement's frames are in WAL order, and those of one record are in one file, so a
 * flush divides no file. A statement gets links only while it has an unsealed file, whose
 * seal makes them durable.
 */
export class UndoFiles {
  readonly dir: string;
  readonly #fs: FileSystem;
  readonly #vnodeFolder: string;
  readonly #statements = new Map<number, StatementFiles>();
  /** The open snapshots. While there are any, removed files wait in `#removed`. */
  readonly #pins = new Set<PinnedUndoFiles>();
  readonly #removed = new Set<string>();
  /** The sizes of sealed files and links, by name, as far as they have been read. */
  readonly #sizes = new Map<string, number>();

  constructor(fs: FileSystem, vnodeFolder: string) {
    this.#fs = fs;
    this.#vnodeFolder = vnodeFolder;
    this.dir = `${vnodeFolder}/${UNDO_FOLDER}`;
  }

  /** Lists the folder, and removes what belongs to later versions, because the WAL makes that again. */
  load(flushedVersion: number): void {
    this.#statements.clear();
    this.#removed.clear();
    const names = this.#fs.exists(this.dir) ? this.#fs.list(this.dir) : [];
    const unwanted = new Set(names);
    for (const name of names) {
      const [id, first, last, crc] = SEALED_NAME.exec(name)?.slice(1).map(Number) ?? [];
      if (id === undefined || last! > flushedVersion) continue;
      const file = { first: first!, last: last!, crc: crc!, name, unsealedBytes: undefined };
      this.#statementOf(id).files.push(file);
      unwanted.delete(name);
    }
    for (const name of names) {
      const [id, crc] = LINK_NAME.exec(name)?.slice(1).map(Number) ?? [];
      if (id === undefined || !this.#statements.has(id)) continue;
      this.#statementOf(id).links.set(name, crc!);
      unwanted.delete(name);
    }
    for (const { files } of this.#statements.values()) files.sort((a, b) => a.first - b.first);
    this.#unlink(unwanted);
  }

  /** The statements that have files. */
  ids(): number[] {
    return [...this.#statements.keys()];
  }

  /** A statement's files, oldest first. */
  filesOf(undoId: number): readonly UndoFile[] {
    return this.#statements.get(undoId)?.files ?? [];
  }

  /** All files and links. It reads each size from the disk only once, and does not throw. */
  sized(): SizedFile[] {
    const all: SizedFile[] = [];
    for (const [undoId, { files, links }] of this.#statements) {
      for (const { name, crc, unsealedBytes } of files)
        all.push({ undoId, name, crc, size: unsealedBytes ?? this.#sizeOf(name) });
      for (const [name, crc] of links) all.push({ undoId, name, crc, size: this.#sizeOf(name) });
    }
    return all;
  }

  #sizeOf(name: string): number {
    try {
      if (!this.#sizes.has(name)) this.#sizes.set(name, this.#pinned(name, 0).size);
    } catch (error) {
      // The file's next reader reports the error.
      if (!isIoError(error)) throw error;
    }
    return this.#sizes.get(name) ?? 0;
  }

  /** Whether a statement's last file has yet to be sealed. */
  hasUnsealed(undoId: number): boolean {
    return this.filesOf(undoId).at(-1)?.unsealedBytes !== undefined;
  }

  /** The name of a statement's file or link that has disappeared from the disk, if any. */
  missingFileOf(undoId: number): string | undefined {
    return this.#namesOf(undoId).find((name) => !this.#fs.exists(`${this.dir}/${name}`));
  }

  /** Appends bytes of the WAL record `version` to a statement's unsealed file, which it may create. */
  append(undoId: number, version: number, bytes: Uint8Array): void {
    const { files } = this.#statementOf(undoId);
    const lastVersion = files.at(-1)?.last ?? 0;
    assert(version >= lastVersion, 'undo frames must be appended in WAL order');
    const isNew = !this.hasUnsealed(undoId);
    if (isNew) {
      assert(version > lastVersion, 'a record must get no undo frames after its seal');
      this.#fs.makeFolder(this.dir);
      const name = `${undoId}-${version}.open`;
      files.push({ first: version, last: version, crc: 0, name, unsealedBytes: 0 });
    }
    const file = files.at(-1)!;
    file.last = version;
    const handle = this.#fs.open(`${this.dir}/${file.name}`, isNew ? 'create' : 'write');
    try {
      if (bytes.length === 0) return;
      handle.write(bytes, file.unsealedBytes!);
      file.unsealedBytes! += bytes.length;
      file.crc = crc32(bytes, file.crc);
    } finally {
      handle.close();
    }
  }

  /** Gives a statement a link to a segment file. Returns false if the file system has no hard links. */
  link(undoId: number, entry: SegmentEntry, path: string): boolean {
    assert(this.hasUnsealed(undoId), 'a link must belong to an unsealed undo file');
    const { links } = this.#statementOf(undoId);
    const name = linkName(undoId, entry);
    if (links.has(name)) return true;
    if (this.#fs.link === undefined) return false;
    try {
      this.#fs.link(path, `${this.dir}/${name}`);
    } catch (error) {
      const { code } = error as { readonly code?: string };
      if (code === 'EPERM' || code === 'ENOTSUP') return false;
      throw error;
    }
    links.set(name, entry.info.crc);
    return true;
  }

  /** Seals a statement's last file. Returns false if that is sealed already. `syncNames` must follow. */
  seal(undoId: number): boolean {
    const file = this.filesOf(undoId).at(-1);
    if (file?.unsealedBytes === undefined) return false;
    const handle = this.#fs.open(`${this.dir}/${file.name}`, 'write');
    try {
      handle.sync();
    } finally {
      handle.close();
    }
    const name = `${undoId}-${file.first}-${file.last}-${file.crc}.undo`;
    this.#fs.rename(`${this.dir}/${file.name}`, `${this.dir}/${name}`);
    file.name = name;
    file.unsealedBytes = undefined;
    return true;
  }

  /** Makes the names of files and links durable, and that of the folder itself. */
  syncNames(): void {
    this.#fs.syncFolder(this.dir);
    this.#fs.syncFolder(this.#vnodeFolder);
  }

  /** Removes all files of these statements. */
  remove(undoIds: readonly number[]): void {
    for (const id of undoIds) {
      for (const name of this.#namesOf(id)) this.#removed.add(name);
      this.#statements.delete(id);
    }
    this.#unlinkRemoved();
  }

  /** Pins the files of the records up to the flushed `version`. */
  pin(version: number): PinnedUndoFiles {
    const pinned: PinnedFile[] = [];
    for (const { files, links } of this.#statements.values()) {
      const flushed = files.filter((file) => file.unsealedBytes === undefined);
      const covered = flushed.filter(({ last }) => last <= version);
      if (covered.length === 0) continue;
      const all = [...covered.map(({ name, crc }) => [name, crc] as const), ...links];
      pinned.push(...all.map(([name, crc]) => this.#pinned(name, crc)));
    }
    const release = (): void => {
      this.#pins.delete(pin);
      this.#unlinkRemoved();
    };
    const pin = { files: pinned, release };
    this.#pins.add(pin);
    return pin;
  }

  /** There may be thousands, so none is held open. */
  #pinned(name: string, crc: number): PinnedFile {
    const path = `${this.dir}/${name}`;
    const read = (into: Uint8Array, position: number): number => {
      const handle = this.#fs.open(path, 'read');
      try {
        return handle.read(into, position);
      } catch (error) {
        if ((error as { readonly code?: string }).code !== 'EIO') throw error;
        throw new CorruptionError(path, position, 'read failed with EIO');
      } finally {
        handle.close();
      }
    };
    const handle = this.#fs.open(path, 'read');
    try {
      return { name: `${UNDO_FOLDER}/${name}`, size: handle.size(), crc, read };
    } finally {
      handle.close();
    }
  }

  #namesOf(undoId: number): string[] {
    const links = this.#statements.get(undoId)?.links.keys() ?? [];
    return [...this.filesOf(undoId).map(({ name }) => name), ...links];
  }

  #statementOf(undoId: number): StatementFiles {
    let statement = this.#statements.get(undoId);
    if (statement === undefined) {
      statement = { files: [], links: new Map() };
      this.#statements.set(undoId, statement);
    }
    return statement;
  }

  #unlinkRemoved(): void {
    if (this.#pins.size > 0) return;
    this.#unlink(this.#removed);
    this.#removed.clear();
  }

  #unlink(names: ReadonlySet<string>): void {
    for (const name of names) this.#sizes.delete(name);
    const paths = Array.from(names, (name) => `${this.dir}/${name}`);
    // A file is listed before it is created, and that may have failed.
    const existing = paths.filter((path) => this.#fs.exists(path));
    for (const path of existing) this.#fs.unlink(path);
    if (existing.length > 0) this.#fs.syncFolder(this.dir);
  }
}
