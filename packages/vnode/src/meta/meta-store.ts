import {
  ByteWriter,
  CorruptionError,
  freeBuffers,
  errorMessageOf,
  type FileSystem,
  type Logger,
} from '@tdnode/common';
import { decodeChanges } from '@tdnode/contracts';
import {
  Log,
  RECORD_HEADER_BYTES,
  UNFINISHED_SUFFIX,
  checkLog,
  recordBytes,
  verifiedRecordsIn,
  type LogOptions,
} from '@tdnode/wal';
import { checkpointPieces } from './meta-checkpoint.ts';
import { MetaLoader, MetaRecord } from './meta-loader.ts';
import type { Meta } from './meta.ts';

/** A checkpoint of fewer pieces than this takes a few milliseconds, and is written by `save` itself. */
const PIECES_AT_ONCE = 4;

/** Options of `MetaStore.open`. */
export interface MetaStoreOptions extends Pick<LogOptions, 'clock' | 'logger'> {
  /** The bytes of changes that are worth a flush without rows. Default: 4 MiB. */
  readonly changesBytesMin?: number;
  /** The result of `loadMeta`, if the folder has not changed since. */
  readonly loaded?: MetaLoader | undefined;
}

const CHANGES_BYTES_MIN = 4 * 1024 * 1024;
/**
 * No checkpoint is written for fewer bytes of changes than this, or than `changesBytesMin` if that
 * is less. Beyond it one is worthwhile, because tables load faster from a checkpoint.
 */
const CHECKPOINT_BYTES_MIN = 1024 * 1024;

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
 * checkpoint is retried later. A large checkpoint is written in time slices. The vnode's WAL may be truncated only up to `version`.
 */
export class MetaStore {
  readonly meta: Meta;
  readonly #fs: FileSystem;
  readonly #folder: string;
  readonly #options: Pick<LogOptions, 'clock' | 'logger'>;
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
  /** The remaining steps of a running checkpoint. Nothing may be appended to the log meanwhile. */
  #checkpoint: Generator<void, void> | undefined;

  /** Opens an existing folder and loads it. Throws CorruptionError. */
  static open(fs: FileSystem, folder: string, options: MetaStoreOptions): MetaStore {
    return new MetaStore(fs, folder, options);
  }

  private constructor(fs: FileSystem, folder: string, options: MetaStoreOptions) {
    this.#changesBytesMin = options.changesBytesMin ?? CHANGES_BYTES_MIN;
    this.#fs = fs;
    this.#folder = folder;
    this.#options = { clock: options.clock, logger: options.logger };
    this.#logger = options.logger;
    for (const name of fs.list(folder))
      if (name.endsWith(UNFINISHED_SUFFIX)) fs.unlink(`${folder}/${name}`);
    const loader = options.loaded ?? new MetaLoader(folder);
    const load = (records: Uint8Array<ArrayBuffer>): void => {
      for (const record of verifiedRecordsIn(records)) loader.add(record);
      // Free the records unless the loader still holds pieces of them: a checkpoint of an older
      // release may continue in the next segment.
      if (!loader.awaitsPieces) freeBuffers([new Uint8Array(records.buffer)]);
    };
    this.#log = openMetaLog(fs, folder, options, options.loaded === undefined ? load : undefined);
    this.#lastSyncedRecord = this.#log.lastVersion;
    this.meta = loader.meta;
    this.#version = loader.version;
    this.#changesBytes = loader.changesBytes;
    this.#changesBytesMax = this.#changesBytesAfter(loader.checkpointBytes);
  }

  /**
   * Recovers from a failed sync, after which the log accepts no appends. Reopens it, and cuts off
   * the records that were never synced. May be retried after an I/O error. Throws CorruptionError
   * if synced records are missing.
   */
  #renewLog(): void {
    const [fs, folder] = [this.#fs, this.#folder];
    this.#log.close();
    const log = openMetaLog(fs, folder, this.#options);
    try {
      if (log.lastVersion < this.#lastSyncedRecord)
        throw new CorruptionError(folder, 0, 'saved table changes are missing');
      log.truncateAfter(this.#lastSyncedRecord);
    } catch (error) {
      log.close();
      throw error;
    }
    this.#log = log;
    this.#logger.warn('VND', `${folder}: reopened after a disk failure`);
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
    this.#checkpoint = this.#checkpointSteps(version);
    for (let piece = 0; piece < PIECES_AT_ONCE && this.isCheckpointing; piece++)
      this.#stepCheckpoint();
  }

  /** Whether `runSlice` has a checkpoint to finish. A `save` would first write all the rest of it. */
  get isCheckpointing(): boolean {
    return this.#checkpoint !== undefined;
  }

  /** Continues a checkpoint until the monotonic `deadline`. Returns whether more is left. */
  runSlice(deadline: number): boolean {
    while (this.isCheckpointing) {
      this.#stepCheckpoint();
      if (this.#options.clock.monotonic() >= deadline) break;
    }
    return this.isCheckpointing;
  }

  #stepCheckpoint(): void {
    try {
      if (this.#checkpoint!.next().done === true) this.#checkpoint = undefined;
    } catch (error) {
      // The log still has all changes.
      this.#checkpoint = undefined;
      this.#changesBytesMax = this.#changesBytes + this.#changesBytesMin;
      this.#logger.warn(
        'VND',
        `checkpoint of tables and tags failed, will retry: ${errorMessageOf(error)}`,
      );
    }
  }

  #abandonCheckpoint(): void {
    const steps = this.#checkpoint;
    this.#checkpoint = undefined;
    steps?.return();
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
    // The lost changes may have set tags, so tables may have older values again. Turning the guard
    // off makes the mnode discard its tag set and read the values anew.
    this.meta.tagGuard.isOn = false;
    this.#writeCheckpoint(version);
    this.#pending = [];
    this.#pendingBytes = 0;
    this.#version = version;
  }

  /** Replaces the folder's content with `meta` as of `version`, in steps, and closes it. */
  *replaceAndClose(meta: Meta, version: number): Generator<void, void> {
    try {
      this.#abandonCheckpoint();
      yield* this.#log.replaceBy(checkpointPieces(meta, version));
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
    try {
      this.#abandonCheckpoint();
    } finally {
      this.#log.close();
    }
  }

  /**
   * Appends and syncs the pending changes up to `upTo`, followed by an empty entry that marks that
   * version.
   */
  #writeChanges(upTo: number): void {
    this.runSlice(Infinity);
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
    this.#abandonCheckpoint();
    const steps = this.#checkpointSteps(version);
    while (steps.next().done !== true);
  }

  *#checkpointSteps(version: number): Generator<void, void> {
    yield* this.#log.replaceBy(checkpointPieces(this.meta, version));
    this.#lastSyncedRecord = this.#log.lastVersion;
    this.#changesBytesMax = this.#changesBytesAfter(this.#log.sizeBytes);
    this.#changesBytes = 0;
  }

  /** The changes that may follow a checkpoint of this size before the next is due. */
  #changesBytesAfter(checkpointBytes: number): number {
    return Math.max(checkpointBytes, Math.min(this.#changesBytesMin, CHECKPOINT_BYTES_MIN));
  }
}

/**
 * Does most of the work of `MetaStore.open` in short steps, for an engine that serves other vnodes
 * meanwhile. Throws CorruptionError.
 */
export function* loadMeta(
  fs: FileSystem,
  folder: string,
  options: MetaStoreOptions,
): Generator<void, MetaLoader> {
  const segments: Uint8Array<ArrayBuffer>[] = [];
  openMetaLog(fs, folder, options, (records) => segments.push(records)).close();
  const loader = new MetaLoader(folder);
  for (const records of segments)
    for (const record of verifiedRecordsIn(records)) yield* loader.addInSteps(record);
  return loader;
}

function openMetaLog(
  fs: FileSystem,
  folder: string,
  { clock, logger }: MetaStoreOptions,
  onRecords?: LogOptions['onRecords'],
): Log {
  const flushedVersion = versionBeforeMetaLog(fs, folder);
  return Log.open(fs, folder, { clock, logger, flushedVersion, onRecords });
}

/**
 * Returns the record number before the meta log's oldest file, or 0. `Log` takes it as the flushed
 * version, since the meta log is self-contained and needs no earlier records.
 */
export function versionBeforeMetaLog(fs: FileSystem, folder: string): number {
  const first = fs.list(folder).find((name) => name.endsWith('.log'));
  return first === undefined ? 0 : Number(first.slice(0, -4)) - 1;
}
