/**
 * Keeps `Meta` on disk: docs/format/meta.md. The folder `meta/` is a log of its own: a checkpoint (all
 * tables, in pieces) followed by the changes that came after it. A commit appends the changes since the last
 * one; when these have grown beyond the checkpoint, a new one takes the place of everything, in one step. Where the
 * disk has no room for it the changes go on growing. The vnode's log may be cut only up to `version`.
 */
import {
  ByteWriter,
  CorruptionError,
  replaceFile,
  type FileSystem,
  type Logger,
} from '@tdnode/common';
import { decodeChanges, schemaShape } from '@tdnode/contracts';
import { Log, UNFINISHED, checkLog, type LogOptions, type NewRecord } from '@tdnode/wal';
import { MetaLoader, MetaRecord } from './meta-loader.ts';
import type { Meta } from './meta.ts';

/** Bytes of one piece of a checkpoint, roughly. */
const PIECE_BYTES = 1024 * 1024;
/** How a meta folder is opened. */
export interface MetaStoreOptions extends Pick<LogOptions, 'clock' | 'logger'> {
  /** A new checkpoint is not worth while below this many bytes of changes; 4 MiB. */
  readonly changesBytesMin?: number;
}

const CHANGES_BYTES_MIN = 4 * 1024 * 1024;

const NO_CHANGE = new Uint8Array(0);

interface PendingChange {
  readonly version: number;
  readonly payload: Uint8Array;
}

/** See the head of this file. */
export class MetaStore {
  readonly meta: Meta;
  readonly #fs: FileSystem;
  readonly #folder: string;
  readonly #options: MetaStoreOptions;
  #log: Log;
  /** Version of the last record of `#log` that is surely on the disk. */
  #sound: number;
  readonly #logger: Logger;
  readonly #changesBytesMin: number;
  #version = 0;
  #pending: PendingChange[] = [];
  #pendingBytes = 0;
  #changesBytes = 0;
  /** A new checkpoint is due when the changes have more bytes. */
  #changesBytesMax: number;

  /** Opens the folder (which exists) and reads what is in it. Throws CorruptionError. */
  static open(fs: FileSystem, folder: string, options: MetaStoreOptions): MetaStore {
    return new MetaStore(fs, folder, options);
  }

  private constructor(fs: FileSystem, folder: string, options: MetaStoreOptions) {
    this.#changesBytesMin = options.changesBytesMin ?? CHANGES_BYTES_MIN;
    this.#fs = fs;
    this.#folder = folder;
    this.#options = options;
    this.#logger = options.logger;
    for (const name of fs.list(folder))
      if (name.endsWith(UNFINISHED)) fs.unlink(`${folder}/${name}`);
    this.#log = this.#openLog();
    this.#sound = this.#log.lastVersion;
    const loader = this.#load(folder);
    this.meta = loader.meta;
    this.#version = loader.version;
    this.#changesBytes = loader.changesBytes;
    this.#changesBytesMax = Math.max(this.#changesBytesMin, loader.checkpointBytes);
  }

  #openLog(): Log {
    const { clock, logger } = this.#options;
    const committedVersion = firstInFolder(this.#fs, this.#folder);
    return Log.open(this.#fs, this.#folder, { clock, logger, committedVersion });
  }

  /**
   * After a failed sync nobody knows what the disk has of the log, and it takes nothing more: what the system gives back of it is
   * written into new files. Throws what the disk throws, and may be tried again; CorruptionError: something is gone.
   */
  #renewLog(): void {
    const [fs, folder] = [this.#fs, this.#folder];
    this.#log.close();
    for (const name of fs.list(folder))
      if (name.endsWith('.log'))
        replaceFile(fs, `${folder}/${name}`, fs.readFile(`${folder}/${name}`));
    const log = this.#openLog();
    try {
      if (log.lastVersion < this.#sound)
        throw new CorruptionError(folder, 0, 'saved table changes are missing');
      log.truncateAfter(this.#sound);
    } catch (error) {
      log.close();
      throw error;
    }
    this.#log = log;
    this.#logger.warn('VND', `${folder}: rewritten after a disk failure`);
  }

  #load(folder: string): MetaLoader {
    const loader = new MetaLoader(folder);
    try {
      this.#log.read(0, (record) => loader.add(record));
      return loader;
    } catch (error) {
      this.#log.close();
      throw error;
    }
  }

  /** All changes up to this version of the vnode's log are on disk here. */
  get version(): number {
    return this.#version;
  }

  /** Applies a change payload of the vnode's log; returns the tids that are no more. It is on disk after `save`. */
  apply(version: number, payload: Uint8Array, changes = decodeChanges(payload)): number[] {
    if (version <= this.#version) return [];
    this.#pending.push({ version, payload: payload.slice() });
    this.#pendingBytes += payload.length;
    return this.meta.applyAll(changes);
  }

  /** Whether so many changes wait that they should go to the disk even without rows. */
  get wantsSave(): boolean {
    return this.#pendingBytes >= this.#changesBytesMin;
  }

  /** Brings the changes up to `version` of the vnode's log to the disk; everything up to there was applied. */
  save(version: number): void {
    if (version <= this.#version) return; // it may be ahead after a crash, or when it is another replica's
    this.#writeChanges(version);
    this.#pending = this.#pending.filter((change) => change.version > version);
    this.#pendingBytes = this.#pending.reduce((sum, { payload }) => sum + payload.length, 0);
    this.#version = version;
    // A checkpoint is of all that is known: not while something above `version` is.
    if (this.#changesBytes <= this.#changesBytesMax || this.#pending.length > 0) return;
    try {
      this.#writeCheckpoint(version);
    } catch (error) {
      this.#changesBytesMax = this.#changesBytes + this.#changesBytesMin;
      this.#logger.warn(
        'VND',
        `checkpoint of tables and tags failed, will retry: ${String(error)}`,
      );
    }
  }

  /**
   * After a power cut the vnode's log may end at `version`, below what was saved here. What came later never happened:
   * its versions are given anew, and all replicas have to know the same tables. `cut`: the folder was cut and is to be
   * opened anew; it may be behind `version` then, and takes the log's changes again. `ahead`: it has a checkpoint, which cannot be cut.
   */
  rewind(version: number): 'sound' | 'cut' | 'ahead' {
    if (version >= this.#version) return 'sound';
    const loader = new MetaLoader('');
    let last = 0;
    this.#log.read(0, (record) => {
      loader.add(record);
      if (loader.version <= version) last = record.version;
    });
    if (last < this.#log.firstVersion && loader.checkpointBytes > 0) return 'ahead';
    this.#log.truncateAfter(last);
    return 'cut';
  }

  /** Goes on behind `version` though a checkpoint is ahead of it, with tables that nobody asked for. */
  goOnFrom(version: number): void {
    this.#writeChanges(version);
    this.#version = version;
  }

  /**
   * For repairs: writes a checkpoint that says that all changes up to `version` are here, and gives no tid below
   * `tidEnd` to a new table.
   */
  rebase(version: number, tidEnd: number): void {
    this.meta.tables.skipTo(tidEnd);
    this.#writeCheckpoint(version);
    this.#pending = [];
    this.#pendingBytes = 0;
    this.#version = version;
  }

  /** Replaces all that the folder holds by `meta` as of `version`, and closes it. */
  closeAs(meta: Meta, version: number): void {
    try {
      this.#log.replaceBy(checkpointPieces(meta, version));
    } finally {
      this.close();
    }
  }

  /** Bytes on disk. */
  get sizeBytes(): number {
    return this.#log.sizeBytes;
  }

  /** Reads the folder again; returns what is wrong with the saved records, if anything. */
  verify(): CorruptionError | undefined {
    const { files, damage } = checkLog(this.#fs, this.#folder, this.#log.firstVersion - 1);
    // Only what a failed write left behind the saved records is harmless.
    if (damage !== undefined && (damage.offset === 0 || damage.firstVersion <= this.#sound))
      return new CorruptionError(damage.file, damage.offset, damage.what);
    const isComplete = (files.at(-1)?.lastVersion ?? 0) >= this.#sound;
    return isComplete ? undefined : new CorruptionError(this.#folder, 0, 'records are missing');
  }

  /** Replaces the folder by a checkpoint of memory. False: unsaved changes prevent it. Throws what the disk throws. */
  rewrite(): boolean {
    if (this.#pending.length > 0) return false;
    this.#writeCheckpoint(this.#version);
    return true;
  }

  close(): void {
    this.#log.close();
  }

  /** The pending changes, then the version up to which there are no others. */
  #writeChanges(upTo: number): void {
    if (this.#log.failure !== undefined) this.#renewLog();
    const writer = new ByteWriter(1024);
    const changes = this.#pending.filter(({ version }) => version <= upTo);
    for (const { version, payload } of [...changes, { version: upTo, payload: NO_CHANGE }]) {
      writer.f64(version);
      writer.varint(payload.length);
      writer.bytes(payload);
    }
    this.#log.append(MetaRecord.changes, writer.view());
    this.#log.sync();
    this.#sound = this.#log.lastVersion;
    this.#changesBytes += writer.length;
  }

  #writeCheckpoint(version: number): void {
    const bytes = this.#log.replaceBy(checkpointPieces(this.meta, version));
    this.#sound = this.#log.lastVersion;
    this.#changesBytesMax = Math.max(this.#changesBytesMin, bytes);
    this.#changesBytes = 0;
  }
}

/** The meta log begins where its oldest segment does: it is its own and needs no version below. */
export function firstInFolder(fs: FileSystem, folder: string): number {
  const first = fs.list(folder).find((name) => name.endsWith('.log'));
  return first === undefined ? 0 : Number(first.slice(0, -4)) - 1;
}

/** All of `meta`, as pieces: version, end of tids, schemas (first piece only), tables, last change (if any), marks (last piece only). */
function* checkpointPieces(meta: Meta, version: number): Generator<NewRecord, void> {
  const { tables } = meta;
  const schemas = [...meta.schemas()];
  let tid = 1;
  do {
    const head = new ByteWriter(1024);
    head.f64(version);
    head.u32(tables.end);
    head.varint(tid === 1 ? schemas.length : 0);
    if (tid === 1) {
      for (const { uid, name, isStable, schema } of schemas) {
        head.f64(uid);
        head.string(name);
        head.u8(isStable ? 1 : 0);
        schemaShape.write(head, schema, 0);
      }
    }
    const body = new ByteWriter(PIECE_BYTES);
    let count = 0;
    for (; tid < tables.end && body.length < PIECE_BYTES; tid++) {
      if (!tables.has(tid)) continue;
      count++;
      writeTable(body, meta, tid);
    }
    head.varint(count);
    head.bytes(body.view());
    const hasMarks = tid >= tables.end && meta.marks.isUsed;
    if (meta.lastChange > 0 || hasMarks) head.f64(meta.lastChange);
    if (hasMarks) meta.marks.write(head);
    const type = tid >= tables.end ? MetaRecord.lastPiece : MetaRecord.piece;
    yield { type, payload: head.view() };
  } while (tid < tables.end);
}

function writeTable(writer: ByteWriter, meta: Meta, tid: number): void {
  const { tables } = meta;
  writer.u32(tid);
  writer.f64(tables.uid(tid));
  writer.f64(meta.schemaOf(tid)!.uid);
  const name = tables.name(tid);
  writer.varint(name.length);
  writer.bytes(name);
  const tags = tables.tags(tid);
  writer.varint(tags.length);
  writer.bytes(tags);
}
