/**
 * The files in a vnode's folder `undo` (docs/internals/formats/undo.md). Their names contain all
 * that is needed to list, trim and transfer them, so opening the folder reads no file.
 *
 * For example, for the statement with id 7:
 *
 *     7-120-135-<crc>.undo        *frames* with the earlier rows of WAL records 120 to 135, *sealed*
 *     7-120-135-<crc>.was         its *receipt*: an empty file that reveals a loss of the other
 *     7-140.open                  frames since the last flush, not sealed yet
 *     7-<seq>-<crc>.seg           a hard *link* to a segment file that has deleted rows
 *     7-<seq>-<crc>-<crc>.rows    the *extract* that replaces the link, with only those rows
 *     7.lost                      a *mark* in place of all these, if the statement is given up
 */
import { crc32 } from 'node:zlib';
import {
  CorruptionError,
  assert,
  isSystemError,
  isUnreadable,
  systemCodeOf,
  tryLink,
  type FileSystem,
} from '@tdnode/common';
import type { SegmentEntry } from '@tdnode/tsdb';
import type { PinnedFile } from '../replication/snapshot.ts';
import {
  aliasName,
  contentKey,
  extractName,
  linkName,
  lostName,
  parseName,
  receiptName,
  sealedName,
  segmentKey,
  type UndoName,
} from './undo-names.ts';
import type { SizedFile } from './undo-usage.ts';

/** The folder's name within that of its vnode. */
export const UNDO_FOLDER = 'undo';

/** A file in the folder. */
export interface NamedFile {
  readonly name: string;
  readonly crc: number;
}

/** The frames of one statement from the WAL records between two flushes. */
export interface UndoFile {
  /** The first and the last of those records. */
  readonly first: number;
  last: number;
  crc: number;
  name: string;
  /** Its length so far, until it is sealed. A sealed file is synced, and never changes. */
  unsealedBytes: number | undefined;
  /** Whether `load` found only its receipt. */
  readonly isMissing?: boolean;
}

interface StatementFiles {
  /** Oldest first. Only the last can be unsealed. */
  readonly files: UndoFile[];
  /** By the name of each link to a segment file: that link, or the extract that has replaced it. */
  readonly links: Map<string, NamedFile>;
  /** The names of the sealed files' receipts. */
  readonly receipts: Set<string>;
}

/** The files that belong to a snapshot. They stay on disk until `release`, which may be repeated. */
export interface PinnedUndoFiles {
  readonly files: readonly PinnedFile[];
  readonly release: () => void;
}

/**
 * Lists, appends to and removes the files. Its methods throw I/O errors.
 *
 * Invariants: a statement's frames are in WAL order, and those of one record are in one file, so a
 * flush divides no file. A statement gets links only while it has an unsealed file, whose
 * seal makes them durable. A file is unlinked only after the name that replaces it is durable.
 */
export class UndoFiles {
  readonly dir: string;
  readonly #fs: FileSystem;
  readonly #vnodeFolder: string;
  readonly #statements = new Map<number, StatementFiles>();
  /** The statements that are given up, and those of them whose marks have yet to be written. */
  readonly #lost = new Set<number>();
  readonly #unmarked = new Set<number>();
  #hasUnsyncedNames = false;
  /** The names that each open snapshot reads. If they are removed, they wait in `#removed`. */
  readonly #pins = new Set<ReadonlySet<string>>();
  readonly #removed = new Set<string>();
  /** The sizes of sealed files and links, by name, as far as they have been read. */
  readonly #sizes = new Map<string, number>();

  constructor(fs: FileSystem, vnodeFolder: string) {
    this.#fs = fs;
    this.#vnodeFolder = vnodeFolder;
    this.dir = `${vnodeFolder}/${UNDO_FOLDER}`;
  }

  /**
   * Lists the folder. Files of records after `flushedVersion` are removed, because replaying the
   * WAL writes them again.
   */
  load(flushedVersion: number): void {
    this.#statements.clear();
    this.#removed.clear();
    const names = this.#fs.exists(this.dir) ? this.#fs.list(this.dir) : [];
    const known = names.flatMap((name) => parseName(name) ?? []);
    this.#lost.clear();
    for (const id of this.#unmarked) this.#lost.add(id);
    for (const { kind, undoId } of known) if (kind === 'lost') this.#lost.add(undoId);
    this.#loadSealed(known, flushedVersion);
    for (const file of known) {
      if (file.kind !== 'link' && file.kind !== 'extract') continue;
      const links = this.#statements.get(file.undoId)?.links;
      // A crash can leave a link beside its extract.
      if (file.kind === 'extract' || links?.has(file.link) === false) links?.set(file.link, file);
    }
    for (const { files } of this.#statements.values()) files.sort((a, b) => a.first - b.first);
    const wanted = new Set([...this.ids(), ...this.#lost].flatMap((id) => this.#namesOf(id)));
    // The previous process may have been killed before it synced the folder.
    this.#hasUnsyncedNames = names.length > 0;
    this.#unlink(names.filter((name) => !wanted.has(name)));
  }

  /** A file is listed even if only its receipt is left, so that its readers notice the loss. */
  #loadSealed(known: readonly UndoName[], flushedVersion: number): void {
    const present = new Set(known.map(({ name }) => name));
    for (const file of known) {
      if (file.kind !== 'frames' && file.kind !== 'receipt') continue;
      const { undoId, first, last, crc } = file;
      if (last > flushedVersion || this.isLost(undoId)) continue;
      const name = sealedName(undoId, file);
      const { files, receipts } = this.#statementOf(undoId);
      if (file.kind === 'receipt') receipts.add(file.name);
      const sealed = { first, last, crc, name, unsealedBytes: undefined };
      if (file.kind === 'frames') files.push(sealed);
      else if (!present.has(name)) files.push({ ...sealed, isMissing: true });
    }
  }

  /** The statements that have files. */
  ids(): number[] {
    return [...this.#statements.keys()];
  }

  /** A statement's files, oldest first. */
  filesOf(undoId: number): readonly UndoFile[] {
    return this.#statements.get(undoId)?.files ?? [];
  }

  /** The statements that are given up. */
  lostIds(): number[] {
    return [...this.#lost];
  }

  isLost(undoId: number): boolean {
    return this.#lost.has(undoId);
  }

  /** The names of a statement's links that no extract has replaced. */
  linksOf(undoId: number): string[] {
    const links = [...(this.#statements.get(undoId)?.links ?? [])];
    return links.filter(([link, { name }]) => name === link).map(([link]) => link);
  }

  /** The link or extract that has a statement's rows of a segment; undefined if there are none. */
  fileOfSegment(undoId: number, entry: SegmentEntry): string | undefined {
    const link = linkName(undoId, entry);
    const name = this.#statements.get(undoId)?.links.get(link)?.name ?? link;
    return name === extractName(link, undefined) ? undefined : name;
  }

  /** All files and links. It reads each size from the disk only once, and does not throw. */
  sized(awaitsExtract: (link: string) => boolean): SizedFile[] {
    const all: SizedFile[] = [];
    for (const [undoId, { files, links }] of this.#statements) {
      for (const { name, unsealedBytes } of files)
        all.push({ undoId, name, size: unsealedBytes ?? this.#sizeOf(name) });
      for (const [link, { name }] of links) {
        const size = this.#sizeOf(name);
        all.push({ undoId, name, size, awaitsExtract: name === link && awaitsExtract(link) });
      }
    }
    for (const name of this.#removed)
      all.push({ undoId: parseInt(name), name, size: this.#sizeOf(name), isRemoved: true });
    return all;
  }

  #sizeOf(name: string): number {
    try {
      if (!this.#sizes.has(name)) this.#sizes.set(name, this.#pinned(name, 0).size);
    } catch (error) {
      // The file's next reader reports the error.
      if (!isSystemError(error)) throw error;
    }
    return this.#sizes.get(name) ?? 0;
  }

  /** Whether a statement's last file has yet to be sealed. */
  hasUnsealed(undoId: number): boolean {
    return this.filesOf(undoId).at(-1)?.unsealedBytes !== undefined;
  }

  /** The name of a statement's file or link that has disappeared from the disk, if any. */
  missingFileOf(undoId: number): string | undefined {
    return this.#namesWithRows(undoId).find((name) => !this.#fs.exists(`${this.dir}/${name}`));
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
    using handle = this.#fs.open(`${this.dir}/${file.name}`, isNew ? 'create' : 'write');
    if (bytes.length === 0) return;
    handle.write(bytes, file.unsealedBytes!);
    file.unsealedBytes! += bytes.length;
    file.crc = crc32(bytes, file.crc);
  }

  /** Gives a statement a link to a segment file. Returns false if the rows must be copied instead. */
  link(undoId: number, entry: SegmentEntry, path: string): boolean {
    assert(this.hasUnsealed(undoId), 'a link must belong to an unsealed undo file');
    const { links } = this.#statementOf(undoId);
    const name = linkName(undoId, entry);
    // If an extract has replaced the link, it lacks this record's rows, so those must be copied.
    if (links.has(name)) return links.get(name)!.name === name;
    if (!tryLink(this.#fs, path, `${this.dir}/${name}`)) return false;
    links.set(name, { name, crc: entry.info.crc });
    return true;
  }

  /** Makes a synced file the extract of a link. Without `written`, the link had no wanted rows. */
  replaceLink(undoId: number, link: string, written: NamedFile | undefined): void {
    const name = extractName(link, written?.crc);
    if (written === undefined) this.#createEmpty(name);
    else this.#renameOrRemove(written.name, name);
    this.#hasUnsyncedNames = true;
    this.#statementOf(undoId).links.set(link, { name, crc: written?.crc ?? 0 });
    this.#removed.add(link);
    this.#unlinkRemoved();
  }

  #renameOrRemove(from: string, to: string): void {
    try {
      this.#fs.rename(`${this.dir}/${from}`, `${this.dir}/${to}`);
    } catch (error) {
      this.#unlink([from]);
      throw error;
    }
  }

  #createEmpty(name: string): void {
    this.#fs.makeFolder(this.dir);
    this.#fs.open(`${this.dir}/${name}`, 'create').close();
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
    const name = sealedName(undoId, file);
    this.#fs.rename(`${this.dir}/${file.name}`, `${this.dir}/${name}`);
    file.name = name;
    file.unsealedBytes = undefined;
    return true;
  }

  /** Gives the file that was just sealed its receipt. `syncNames` must follow. */
  addReceipt(undoId: number): void {
    const { files, receipts } = this.#statementOf(undoId);
    const name = receiptName(files.at(-1)!.name);
    receipts.add(name);
    this.#createEmpty(name);
  }

  /** Makes the names of files and links durable, and that of the folder itself. */
  syncNames(): void {
    this.#fs.syncFolder(this.dir);
    this.#fs.syncFolder(this.#vnodeFolder);
    this.#hasUnsyncedNames = false;
  }

  /** Removes all files and marks of these statements. */
  remove(undoIds: readonly number[]): void {
    for (const id of undoIds) this.#forget(id);
    this.#unlinkRemoved();
  }

  /**
   * Replaces a statement's files with a mark, so that an incomplete set of rows is never taken for
   * a complete one.
   */
  markLost(undoId: number): void {
    if (this.isLost(undoId)) return;
    this.#forget(undoId);
    this.#removed.delete(lostName(undoId));
    this.#lost.add(undoId);
    this.#unmarked.add(undoId);
    try {
      this.#writeMarks();
    } finally {
      // Remove the files even if the mark could not be written: it may need their space.
      this.#unlinkRemoved();
    }
  }

  /** Repeats the marks and removals that have failed. */
  retry(): void {
    this.#writeMarks();
    this.#unlinkRemoved();
  }

  #writeMarks(): void {
    if (this.#unmarked.size === 0) return;
    for (const id of this.#unmarked) this.#createEmpty(lostName(id));
    this.syncNames();
    this.#unmarked.clear();
  }

  #forget(undoId: number): void {
    for (const name of this.#namesOf(undoId)) this.#removed.add(name);
    this.#statements.delete(undoId);
    this.#lost.delete(undoId);
    this.#unmarked.delete(undoId);
  }

  /**
   * Pins the files of the records up to the flushed `version`, for a snapshot. A link to a file
   * that is sent anyway, such as one of the snapshot's `segments`, is replaced with an alias.
   */
  pin(version: number, segments: readonly SegmentEntry[]): PinnedUndoFiles {
    const pinned = this.lostIds().map((id) => emptyFile(lostName(id)));
    const sent = new Set(segments.map(segmentKey));
    const names = new Set<string>();
    for (const { files, links, receipts } of this.#statements.values()) {
      const flushed = files.filter((file) => file.unsealedBytes === undefined);
      const covered = flushed.filter(({ last }) => last <= version);
      if (covered.length === 0) continue;
      for (const { name } of covered)
        if (receipts.has(receiptName(name))) pinned.push(emptyFile(receiptName(name)));
      for (const { name, crc } of [...covered, ...links.values()]) {
        if (sent.has(contentKey(name))) {
          pinned.push(emptyFile(aliasName(name)));
          continue;
        }
        pinned.push(this.#pinned(name, crc));
        names.add(name);
        sent.add(contentKey(name));
      }
    }
    const release = (): void => {
      this.#pins.delete(names);
      this.#unlinkRemoved();
    };
    this.#pins.add(names);
    return { files: pinned, release };
  }

  /** Opens the file for each read, because a snapshot can pin thousands. */
  #pinned(name: string, crc: number): PinnedFile {
    const path = `${this.dir}/${name}`;
    const read = (into: Uint8Array, position: number): number => {
      const handle = this.#fs.open(path, 'read');
      try {
        return handle.read(into, position);
      } catch (error) {
        if (!isUnreadable(error)) throw error;
        throw new CorruptionError(path, position, `read failed with ${systemCodeOf(error)}`);
      } finally {
        handle.close();
      }
    };
    using handle = this.#fs.open(path, 'read');
    return { name: `${UNDO_FOLDER}/${name}`, size: handle.size(), crc, read };
  }

  #namesOf(undoId: number): string[] {
    if (this.isLost(undoId)) return [lostName(undoId)];
    return [...(this.#statements.get(undoId)?.receipts ?? []), ...this.#namesWithRows(undoId)];
  }

  #namesWithRows(undoId: number): string[] {
    const links = this.#statements.get(undoId)?.links.values() ?? [];
    return [...this.filesOf(undoId), ...links].map(({ name }) => name);
  }

  #statementOf(undoId: number): StatementFiles {
    return this.#statements.getOrInsertComputed(undoId, () => ({
      files: [],
      links: new Map(),
      receipts: new Set(),
    }));
  }

  #unlinkRemoved(): void {
    if (this.#removed.size === 0) return;
    const pins = [...this.#pins];
    const unpinned = [...this.#removed].filter((name) => !pins.some((pin) => pin.has(name)));
    this.#unlink(unpinned);
    for (const name of unpinned) this.#removed.delete(name);
  }

  #unlink(names: readonly string[]): void {
    for (const name of names) this.#sizes.delete(name);
    const paths = names.map((name) => `${this.dir}/${name}`);
    // A file is listed before it is created, and that may have failed.
    const existing = paths.filter((path) => this.#fs.exists(path));
    if (existing.length === 0) return;
    if (this.#hasUnsyncedNames) this.syncNames();
    for (const path of existing) this.#fs.unlink(path);
    this.#fs.syncFolder(this.dir);
  }
}

function emptyFile(name: string): PinnedFile {
  return { name: `${UNDO_FOLDER}/${name}`, size: 0, crc: 0, read: () => 0 };
}
