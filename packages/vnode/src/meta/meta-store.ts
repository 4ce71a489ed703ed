import {
  ByteWriter,
  CorruptionError,
  freeBuffers,
  replaceFile,
  errorMessageOf,
  type FileSystem,
  type Logger,
} from '@tdnode/common';
import { decodeChanges, encodeChanges, schemaShape, uidList, type Change } from '@tdnode/contracts';
import {
  Log,
  RECORD_HEADER_BYTES,
  UNFINISHED_SUFFIX,
  checkLog,
  recordBytes,
  type LogOptions,
  type NewRecord,
} from '@tdnode/wal';
import { MetaLoader, MetaRecord } from './meta-loader.ts';
import { NO_EXPIRY, type Meta } from './meta.ts';

/** Approximate size of one piece (log record) of a checkpoint. */
const PIECE_BYTES = 1024 * 1024;
/** Options of `MetaStore.open`. */
export interface MetaStoreOptions extends Pick<LogOptions, 'clock' | 'logger'> {
  /** Minimum bytes of changes before a new checkpoint is written. Default: 4 MiB. */
  readonly changesBytesMin?: number;
}

const CHANGES_BYTES_MIN = 4 * 1024 * 1024;

/** The bytes that precede a saved change, at most: its version and its length. */
const ENTRY_BYTES = 16;

const NO_CHANGE = new Uint8Array(0);

interface PendingChange {
  readonly version: number;
  readonly payload: Uint8Array;
}

/**
 * Persists `Meta` in the meta log (docs/internals/formats/meta.md): a checkpoint of all tables, in
 * pieces, followed by later changes.
 *
 * Each flush appends the changes since the previous one. When the changes outgrow the checkpoint, a
 * new checkpoint atomically replaces everything; if that fails, changes are still appended and the
 * checkpoint is retried later. The vnode's WAL may be truncated only up to `version`.
 */
export class MetaStore {
  readonly meta: Meta;
  readonly #fs: FileSystem;
  readonly #folder: string;
  readonly #options: MetaStoreOptions;
  #log: Log;
  /**
   * Number of the last record of the meta log that is known to be synced. The meta log numbers its
   * own records; this is not a WAL version.
   */
  #lastSyncedRecord: number;
  readonly #logger: Logger;
  readonly #changesBytesMin: number;
  #version = 0;
  #pending: PendingChange[] = [];
  #pendingBytes = 0;
  #changesBytes = 0;
  /** A new checkpoint is due when the changes exceed this size. */
  #changesBytesMax: number;

  /** Opens an existing folder and loads it. Throws CorruptionError. */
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
      if (name.endsWith(UNFINISHED_SUFFIX)) fs.unlink(`${folder}/${name}`);
    this.#log = this.#openLog();
    this.#lastSyncedRecord = this.#log.lastVersion;
    const loader = this.#load(folder);
    this.meta = loader.meta;
    this.#version = loader.version;
    this.#changesBytes = loader.changesBytes;
    this.#changesBytesMax = Math.max(this.#changesBytesMin, loader.checkpointBytes);
  }

  #openLog(): Log {
    const { clock, logger } = this.#options;
    const flushedVersion = versionBeforeMetaLog(this.#fs, this.#folder);
    return Log.open(this.#fs, this.#folder, { clock, logger, flushedVersion });
  }

  /**
   * Recovers from a failed sync, after which the log's state on disk is unknown and it accepts no
   * appends. Reads the log's files, possibly from the page cache, writes them anew, and cuts off
   * the records that were never synced. May be retried after an I/O error. Throws CorruptionError
   * if synced records are missing.
   */
  #renewLog(): void {
    const [fs, folder] = [this.#fs, this.#folder];
    this.#log.close();
    for (const name of fs.list(folder))
      if (name.endsWith('.log'))
        replaceFile(fs, `${folder}/${name}`, fs.readFile(`${folder}/${name}`));
    const log = this.#openLog();
    try {
      if (log.lastVersion < this.#lastSyncedRecord)
        throw new CorruptionError(folder, 0, 'saved table changes are missing');
      log.truncateAfter(this.#lastSyncedRecord);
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

  /** All changes up to this WAL version are durable in the meta log. */
  get version(): number {
    return this.#version;
  }

  /**
   * Applies a change payload from the WAL and returns the tids of dropped tables. The change is
   * durable after `save`. A version that is already saved is ignored.
   */
  apply(version: number, payload: Uint8Array, changes = decodeChanges(payload)): number[] {
    if (version <= this.#version) return [];
    this.#pending.push({ version, payload: new Uint8Array(payload) });
    this.#pendingBytes += payload.length;
    return this.meta.applyAll(changes);
  }

  /** The memory of the changes that are not saved yet. */
  get pendingBytes(): number {
    return this.#pendingBytes;
  }

  /** Whether enough changes are pending to be worth a flush without rows. */
  get wantsSave(): boolean {
    return this.#pendingBytes >= this.#changesBytesMin;
  }

  /** Persists the changes up to WAL version `version`, all of which must have been applied. */
  save(version: number): void {
    if (version <= this.#version) return; // the meta log may be ahead after a crash or a snapshot
    this.#writeChanges(version);
    const saved = this.#pending.filter((change) => change.version <= version);
    freeBuffers(saved.map(({ payload }) => payload));
    this.#pending = this.#pending.filter((change) => change.version > version);
    this.#pendingBytes = this.#pending.reduce((sum, { payload }) => sum + payload.length, 0);
    this.#version = version;
    // A checkpoint covers all applied changes, so none above `version` may be pending.
    if (this.#changesBytes <= this.#changesBytesMax || this.#pending.length > 0) return;
    try {
      this.#writeCheckpoint(version);
    } catch (error) {
      this.#changesBytesMax = this.#changesBytes + this.#changesBytesMin;
      this.#logger.warn(
        'VND',
        `checkpoint of tables and tags failed, will retry: ${errorMessageOf(error)}`,
      );
    }
  }

  /**
   * Discards, if possible, the saved changes after `version`, where the WAL of a sole replica ends
   * after a power failure. Their versions will be reassigned, and a replica that is added later
   * could not get those changes from the WAL. Returns:
   * - `unchanged`: no change after `version` was saved.
   * - `truncated`: the meta log was truncated and must be reopened. It may then be behind
   *   `version`, and catches up from the WAL.
   * - `checkpointAhead`: nothing was discarded, because a checkpoint covers later versions and
   *   cannot be truncated. Use `resumeFrom`.
   */
  rewind(version: number): 'unchanged' | 'truncated' | 'checkpointAhead' {
    if (version >= this.#version) return 'unchanged';
    const loader = new MetaLoader('');
    let last = 0;
    this.#log.read(0, (record) => {
      loader.add(record);
      if (loader.version <= version) last = record.version;
    });
    if (last < this.#log.firstVersion && loader.checkpointBytes > 0) return 'checkpointAhead';
    this.#log.truncateAfter(last);
    return 'truncated';
  }

  /**
   * The fallback if `rewind` cannot discard the later changes: they stay in effect, although the
   * WAL has lost them. Only the saved version goes back to `version`, so that `apply` does not
   * ignore the new changes that reuse the lost versions.
   */
  resumeFrom(version: number): void {
    this.#writeChanges(version);
    this.#version = version;
  }

  /**
   * For repairs: writes a checkpoint of memory labelled with `version`, even if some changes up to
   * that version were lost, and reserves the tids below `tidEnd`.
   */
  rebase(version: number, tidEnd: number): void {
    this.meta.tables.skipTo(tidEnd);
    // Tables may have older tags again. Without the guard, the mnode reads them anew.
    this.meta.tagGuard.isOn = false;
    this.#writeCheckpoint(version);
    this.#pending = [];
    this.#pendingBytes = 0;
    this.#version = version;
  }

  /** Replaces the folder's content with `meta` as of `version`, and closes it. */
  replaceAndClose(meta: Meta, version: number): void {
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

  /** Rereads the folder and returns the corruption in the synced records, if any. */
  verify(): CorruptionError | undefined {
    const { files, damage } = checkLog(this.#fs, this.#folder, this.#log.firstVersion - 1);
    // Damage after the synced records is harmless, since a failed append may have left it. That
    // does not apply at offset 0, where a file's header is.
    if (
      damage !== undefined &&
      (damage.offset === 0 || damage.firstVersion <= this.#lastSyncedRecord)
    )
      return new CorruptionError(damage.file, damage.offset, damage.what);
    const isComplete = (files.at(-1)?.lastVersion ?? 0) >= this.#lastSyncedRecord;
    return isComplete ? undefined : new CorruptionError(this.#folder, 0, 'records are missing');
  }

  /**
   * Replaces the folder with a checkpoint of memory. Returns false if unsaved changes prevent that.
   * Throws on I/O errors.
   */
  rewrite(): boolean {
    if (this.#pending.length > 0) return false;
    this.#writeCheckpoint(this.#version);
    return true;
  }

  close(): void {
    this.#log.close();
  }

  /**
   * Appends and syncs the pending changes up to `upTo`, followed by an empty entry that marks that
   * version.
   */
  #writeChanges(upTo: number): void {
    if (this.#log.failure !== undefined) this.#renewLog();
    const changes = this.#pending.filter(({ version }) => version <= upTo);
    changes.push({ version: upTo, payload: NO_CHANGE });
    const maxBytes = changes.reduce((sum, { payload }) => sum + ENTRY_BYTES + payload.length, 0);
    // The record is built in place, because it may have tens of MB.
    const writer = new ByteWriter(recordBytes(maxBytes));
    writer.advance(RECORD_HEADER_BYTES);
    for (const { version, payload } of changes) {
      writer.f64(version);
      writer.varint(payload.length);
      writer.bytes(payload);
    }
    const record = writer.reserve(0);
    const length = writer.length - RECORD_HEADER_BYTES;
    this.#log.beginBatch();
    this.#log.add(record, 0, length, MetaRecord.changes);
    this.#log.writeBatch();
    freeBuffers([record]);
    this.#log.sync();
    this.#lastSyncedRecord = this.#log.lastVersion;
    this.#changesBytes += length;
  }

  #writeCheckpoint(version: number): void {
    const bytes = this.#log.replaceBy(checkpointPieces(this.meta, version));
    this.#lastSyncedRecord = this.#log.lastVersion;
    this.#changesBytesMax = Math.max(this.#changesBytesMin, bytes);
    this.#changesBytes = 0;
  }
}

/**
 * Returns the record number before the meta log's oldest file, or 0. `Log` takes it as the flushed
 * version, since the meta log is self-contained and needs no earlier records.
 */
export function versionBeforeMetaLog(fs: FileSystem, folder: string): number {
  const first = fs.list(folder).find((name) => name.endsWith('.log'));
  return first === undefined ? 0 : Number(first.slice(0, -4)) - 1;
}

/**
 * Encodes `meta` as pieces, each valid until the next, with:
 * - the WAL version and `tables.end`;
 * - the schemas (first piece only);
 * - some tables;
 * - `lastChange`, the sequence number of the last change from the mnode, omitted if it is 0 and no
 *   marks follow;
 * - the `TableMarks`, if used (last piece only): which tables are hidden (dropped but restorable),
 *   and which a split has moved to another vgroup;
 * - the `ChangeSenders`, if there are any (last piece only, and then always after marks);
 * - the sealed tables, if there are any (likewise, after senders);
 * - the changes that restore what is recorded about expired rows, kept columns and the tag guard, if any
 *   (likewise, after those).
 */
function* checkpointPieces(meta: Meta, version: number): Generator<NewRecord, void> {
  const { tables } = meta;
  const schemas = [...meta.schemas()];
  const body = new ByteWriter(1024);
  const header = new ByteWriter(1024);
  let tid = 1;
  do {
    header.reset();
    header.f64(version);
    header.u32(tables.end);
    header.varint(tid === 1 ? schemas.length : 0);
    if (tid === 1) {
      for (const { uid, name, isSupertable, schema } of schemas) {
        header.f64(uid);
        header.string(name);
        header.u8(isSupertable ? 1 : 0);
        schemaShape.write(header, schema, 0);
      }
    }
    body.reset();
    let count = 0;
    for (; tid < tables.end && body.length < PIECE_BYTES; tid++) {
      if (!tables.has(tid)) continue;
      count++;
      writeTable(body, meta, tid);
    }
    header.varint(count);
    // With room for the usual end of a piece, which would otherwise double the buffer.
    header.reserve(body.length + Float64Array.BYTES_PER_ELEMENT);
    header.bytes(body.view());
    const rest = tid >= tables.end ? remainingChanges(meta) : [];
    const hasSealed = rest.length > 0 || (tid >= tables.end && meta.marks.sealed.size > 0);
    const hasSenders = hasSealed || (tid >= tables.end && !meta.senders.isEmpty);
    const hasMarks = hasSenders || (tid >= tables.end && meta.marks.isUsed);
    if (meta.lastChange > 0 || hasMarks) header.f64(meta.lastChange);
    if (hasMarks) meta.marks.write(header);
    if (hasSenders) meta.senders.write(header);
    if (hasSealed) uidList.write(header, [...meta.marks.sealed], 0);
    if (rest.length > 0) header.bytes(encodeChanges(rest));
    const type = tid >= tables.end ? MetaRecord.lastPiece : MetaRecord.piece;
    yield { type, payload: header.view() };
  } while (tid < tables.end);
}

function remainingChanges(meta: Meta): Change[] {
  const changes: Change[] = meta.tracksRemovals ? [{ kind: 'trackRemovals' }] : [];
  if (meta.tagGuard.isOn) changes.push({ kind: 'guardTags', number: 0 });
  for (const { uid, expiry, keptColumns: columns } of meta.schemas()) {
    if (expiry !== NO_EXPIRY) changes.push({ kind: 'setExpiry', uid, expiry });
    if (columns.length > 0) changes.push({ kind: 'keepColumns', uid, columns });
  }
  return changes;
}

function writeTable(writer: ByteWriter, meta: Meta, tid: number): void {
  const { tables } = meta;
  writer.u32(tid);
  writer.f64(tables.uid(tid));
  writer.f64(meta.schemaOf(tid)!.uid);
  const nameStart = tables.nameStart(tid);
  writer.varint(tables.nameLength(tid));
  writer.range(tables.nameChunk(tid), nameStart, nameStart + tables.nameLength(tid));
  const tags = tables.tags(tid);
  writer.varint(tags.length);
  writer.bytes(tags);
}
