import { crc32 } from 'node:zlib';
import {
  Account,
  CorruptionError,
  assert,
  diskAccountOf,
  type Claim,
  type DiskAccount,
  type FileHandle,
  type Reservation,
  type ResourcePool,
  type PayloadGroup,
} from '@tdnode/common';
import {
  RecordType,
  type FinishedSeed,
  type ImageFile,
  type SeedDigest,
  type SeedEnd,
  type SeedPiece,
  type SeedSelection,
  type SeedStart,
} from '@tdnode/contracts';
import { Store } from '@tdnode/tsdb';
import { FIRST_INTERNAL_TYPE, createEmptyLog, recordsIn } from '@tdnode/wal';
import { viewOf, type ReadView } from '../digest/read-views.ts';
import { DigestScan } from '../digest/run-digest.ts';
import type { FileOptions } from '../heal/open-files.ts';
import type { MetaLoader } from '../meta/meta-loader.ts';
import { MetaStore, loadMeta } from '../meta/meta-store.ts';
import type { Meta } from '../meta/meta.ts';
import { replayWrite, type ReplayTarget } from '../replay-record.ts';
import { applyRetention, decodeRetention } from '../retention/retention-record.ts';
import { VNODE_FOLDERS } from '../vnode.ts';
import { MovingTables } from './moving-tables.ts';
import { STEP_TABLES, selectTables, type Selection } from './select-tables.ts';

/** The memtable is flushed at this size, depending on whether the dnode has spare memory. */
const MEMTABLE_BYTES = { spare: 16 * 1024 * 1024, tight: 2 * 1024 * 1024 } as const;
/** Time slice of a flush or a digest. */
const SLICE_MS = 5;
/** How long one call of `digest` runs. */
const DIGEST_CALL_MS = 1000;
/** File names are validated because they come from a backup, which is untrusted. */
const FILE_NAME = /^(?:meta|tsdb)\/[\w-][\w.-]*$/;

/** Dependencies of a `Seed`. */
export interface SeedServices extends Omit<FileOptions, 'options'> {
  /** Yields to the event loop. */
  readonly pause: () => Promise<void>;
  /** Pays for the memtable. */
  readonly pool?: ResourcePool | undefined;
}

/** An unfinished digest. */
interface Digesting {
  readonly view: ReadView;
  readonly scan: DigestScan;
  readonly steps: Generator<number>;
}

/**
 * A new vnode that is being built from an image (a snapshot plus the WAL after it), for a restore
 * or a split. There are three steps: `write` copies the snapshot's files, `replay` applies WAL
 * records, and `finish` selects the tables to keep. A seed has no WAL of its own, and a crash
 * discards it. The same calls give every replica the same tables, tids and rows.
 *
 * The caller must await each call before the next, and discard the seed after a `NoRoomError`.
 */
export class Seed {
  readonly folder: string;
  readonly #services: SeedServices;
  readonly #start: SeedStart;
  readonly #disk: DiskAccount;
  /**
   * Counts the seed's files as reserved space until it becomes a vnode, so that the disk gives up
   * no kept data, such as dropped tables, to make room for them.
   */
  #space: Reservation;
  readonly #account: Account;
  readonly #memtable: Claim;
  #writing: { readonly handle: FileHandle; size: number; crc: number } | undefined;
  /** Complete files are synced in the background while the next ones arrive. */
  readonly #syncs = new Set<Promise<unknown>>();
  #syncError: Error | undefined;
  #files: OpenSeed | undefined;
  #digesting: Digesting | undefined;
  readonly #pieces: SeedPiece[] = [];
  #isDiscarded = false;

  /** Clears `folder`. */
  constructor(services: SeedServices, folder: string, start: SeedStart) {
    this.folder = folder;
    this.#services = services;
    this.#start = start;
    this.#account = new Account(services.pool);
    this.#memtable = this.#account.forcedClaim();
    // The folder itself stays, because other engines count it when they choose a disk.
    const { fs } = services;
    if (fs.exists(folder)) for (const name of fs.list(folder)) fs.removeFolder(`${folder}/${name}`);
    for (const name of VNODE_FOLDERS) fs.makeFolder(`${folder}/${name}`);
    this.#disk = diskAccountOf(fs, folder);
    this.#space = this.#disk.reserve('copy', 0);
  }

  /** Sets disk space aside, before the first write. The reservation grows if that is too little. */
  reserve(bytes: number): void {
    this.#space.release();
    this.#space = this.#disk.reserve('copy', bytes);
  }

  /** Appends to a file. Throws CorruptionError if the complete file does not match its checksum. */
  async write(file: ImageFile, offset: number, bytes: Uint8Array): Promise<void> {
    const path = `${this.folder}/${file.name}`;
    if (!FILE_NAME.test(file.name)) throw new CorruptionError(path, 0, 'not a file of a vnode');
    this.#writing ??= { handle: this.#services.fs.open(path, 'create'), size: 0, crc: 0 };
    const writing = this.#writing;
    assert(
      offset === writing.size && this.#files === undefined,
      'file chunks must arrive in order, before the seed is opened',
    );
    this.#space.spend(bytes.length);
    writing.handle.write(bytes, offset);
    writing.size += bytes.length;
    writing.crc = bytes.length === 0 ? writing.crc : crc32(bytes, writing.crc);
    if (writing.size < file.size) return;
    if (writing.size > file.size || writing.crc !== file.crc)
      throw new CorruptionError(file.name, 0, 'wrong file checksum');
    this.#writing = undefined;
    this.#syncAndClose(writing.handle);
    if (this.#syncs.size >= 8) await Promise.race(this.#syncs);
  }

  #syncAndClose(handle: FileHandle): void {
    const sync = syncFile(handle)
      .catch((error: unknown) => (this.#syncError ??= error as Error))
      .finally(() => {
        this.#syncs.delete(sync);
        handle.close();
      });
    this.#syncs.add(sync);
  }

  /**
   * Applies the WAL records that the seed lacks, then flushes if `flushes` is set or the memtable
   * is full. Versions must ascend without gaps, which is not checked. The caller must not change
   * `bytes` afterwards.
   */
  async replay(bytes: Uint8Array, flushes: boolean): Promise<void> {
    const files = await this.#open();
    for (const record of recordsIn(inOwnBuffer(bytes), 'the copied WAL')) {
      const { version, type, payload } = record;
      if (version <= files.version) continue;
      if (type === RecordType.retention) applyRetention(files, version, decodeRetention(payload));
      else if (type !== RecordType.digest && type < FIRST_INTERNAL_TYPE) replayWrite(files, record);
      files.version = version;
    }
    const { memoryBytes } = files.store;
    this.#memtable.set(memoryBytes);
    const limit = this.#account.hasSpareMemory ? MEMTABLE_BYTES.spare : MEMTABLE_BYTES.tight;
    if (flushes || memoryBytes > limit) await this.#flush(files);
  }

  /** Adds to the schemas and tables that the seed keeps. */
  extend({ catalog, uidPairs }: SeedPiece): void {
    this.#pieces.push({ catalog: new Uint8Array(catalog), uidPairs: new Uint8Array(uidPairs) });
  }

  /** Starts or continues the digest of the tables that `finish` will keep. */
  async digest(selection: SeedSelection): Promise<SeedDigest> {
    const { clock, pause } = this.#services;
    const files = await this.#open();
    const { scan, steps } = (this.#digesting ??= await this.#startDigest(files, selection));
    let isComplete = false;
    for (const end = clock.monotonic() + DIGEST_CALL_MS; !isComplete && clock.monotonic() < end;) {
      await pause();
      assert(this.#files === files, 'the seed must not be discarded during a digest');
      const sliceEnd = clock.monotonic() + SLICE_MS;
      do isComplete = steps.next().done === true;
      while (!isComplete && clock.monotonic() < sliceEnd);
    }
    if (isComplete) this.#endDigest();
    // A restore reports this count, which users compare with that of their tables.
    const digest = { ...scan.digest, rows: scan.digest.rows - scan.stateRows };
    return { digest, expiredRows: scan.expiredRows, isComplete };
  }

  async #startDigest(files: OpenSeed, selection: SeedSelection): Promise<Digesting> {
    const wanted = { ...selection, pieces: this.#pieces };
    const { meta } = await this.#inSlices(selectTables(files.meta, wanted, undefined));
    const view = viewOf(meta, files.store);
    const scan = new DigestScan(view, new Map(selection.keptFrom));
    return { view, scan, steps: scan.run() };
  }

  /** Runs steps over all tables in time slices. */
  async #inSlices<T>(steps: Generator<void, T | undefined>): Promise<T> {
    const { clock, pause } = this.#services;
    try {
      let sliceEnd = clock.monotonic() + SLICE_MS;
      for (let step = steps.next(); ; step = steps.next()) {
        if (step.done === true) return step.value as T;
        if (clock.monotonic() < sliceEnd) continue;
        await pause();
        assert(!this.#isDiscarded, 'the seed must not be discarded during a pass over its tables');
        sliceEnd = clock.monotonic() + SLICE_MS;
      }
    } finally {
      steps.return(undefined);
    }
  }

  #endDigest(): void {
    this.#digesting?.steps.return(undefined);
    this.#digesting?.view.store.close();
    this.#digesting = undefined;
  }

  /**
   * Drops all tables that are neither in `catalog` nor in a piece of `extend`.
   * Then flushes, syncs and closes the files, and creates an empty WAL. `loadedMeta` lets the
   * vnode open without a long pause.
   */
  async finish(end: SeedEnd): Promise<FinishedSeed & { readonly loadedMeta: MetaLoader }> {
    const { fs } = this.#services;
    const files = await this.#open();
    const split = end.isReleased ? end.config.vgId : undefined;
    const wanted = { ...end, pieces: this.#pieces };
    const chosen = await this.#inSlices(selectTables(files.meta, wanted, split));
    const version = (files.version = Math.max(files.version, files.metaStore.version) + 1);
    await this.#inSlices(dropUnselected(files, chosen, version));
    await this.#flush(files);
    // Charge the new checkpoint, which is written while the old meta log still exists. It has a
    // subset of that log's tables, so the log's size is its estimate.
    this.#space.spend(files.metaStore.sizeBytes);
    await this.#inSlices(files.metaStore.replaceAndClose(chosen.meta, version));
    this.#files = undefined;
    this.#account.close();
    files.store.close();
    this.#space.release();
    createEmptyLog(fs, `${this.folder}/wal`, version);
    for (const name of VNODE_FOLDERS) fs.syncFolder(`${this.folder}/${name}`);
    const missing = new Uint8Array(Float64Array.from(chosen.missing).buffer);
    return { version, missing, loadedMeta: await this.#loadMeta() };
  }

  /** Closes and removes everything. */
  discard(): void {
    this.#isDiscarded = true;
    this.#endDigest();
    this.#account.close();
    this.#space.release();
    this.#writing?.handle.close();
    this.#files?.store.close();
    this.#files?.metaStore.close();
    this.#writing = this.#files = undefined;
    this.#services.fs.removeFolder(this.folder);
  }

  async #open(): Promise<OpenSeed> {
    await Promise.all(this.#syncs);
    if (this.#syncError !== undefined) throw this.#syncError;
    assert(this.#writing === undefined, 'the last file must be complete');
    this.#files ??= new OpenSeed(this.#services, this.folder, this.#start, await this.#loadMeta());
    return this.#files;
  }

  #loadMeta(): Promise<MetaLoader> {
    return this.#inSlices(loadMeta(this.#services.fs, `${this.folder}/meta`, this.#services));
  }

  async #flush(files: OpenSeed): Promise<void> {
    const { store } = files;
    const { fileBytes, memoryBytes } = store.stats();
    // A store reserves no space for a flush, so do that here. `memoryBytes` is enough, because rows
    // take about as much in a file as in memory, or less.
    const bound = this.#disk.reserve('copy', memoryBytes);
    try {
      bound.spend(memoryBytes);
      await this.#writeMemtable(files);
    } finally {
      bound.release();
    }
    this.#space.spend(Math.max(0, store.stats().fileBytes - fileBytes));
  }

  async #writeMemtable(files: OpenSeed): Promise<void> {
    const { clock, pause } = this.#services;
    const { store, version } = files;
    store.beginFlush(version);
    while (store.flushedVersion < version) {
      store.runSlice(clock.monotonic() + SLICE_MS, false);
      if (store.flushError !== undefined) throw new Error(store.flushError);
      await (store.isParked ? new Promise<void>((wake) => (store.onWake = wake)) : pause());
      assert(this.#files === files, 'the seed must not be discarded during a flush');
    }
    this.#memtable.set(0);
  }
}

function* dropUnselected(
  files: OpenSeed,
  { meta, droppedTids }: Selection,
  version: number,
): Generator<void, void> {
  for (let tid = 1; tid < files.meta.tables.end; tid++) {
    assert(
      !meta.tables.has(tid) || files.isCopied(tid),
      'a seed keeps only tables whose rows it has',
    );
    if (tid % STEP_TABLES === 0) yield;
  }
  let from = 0;
  // The store records the version even if nothing is dropped.
  do {
    const some = droppedTids.slice(from, from + STEP_TABLES);
    files.store.dropTables(
      version,
      some.filter((tid) => files.isCopied(tid)),
    );
    from += STEP_TABLES;
    yield;
  } while (from < droppedTids.length);
}

/** Copies bytes that are only part of their buffer, because payloads must be 8-byte aligned. */
function inOwnBuffer(bytes: Uint8Array): Uint8Array<ArrayBuffer> {
  const { buffer } = bytes;
  const isWhole = buffer instanceof ArrayBuffer && buffer.byteLength === bytes.length;
  return isWhole ? new Uint8Array(buffer) : new Uint8Array(bytes);
}

async function syncFile(handle: FileHandle): Promise<void> {
  if (handle.syncLater === undefined) return handle.sync();
  const error = await new Promise<Error | undefined>((resolve) => handle.syncLater!(resolve));
  if (error !== undefined) throw error;
  return undefined;
}

/** The table metadata and store of a seed. */
class OpenSeed implements ReplayTarget {
  readonly metaStore: MetaStore;
  readonly store: Store;
  /** The last applied version. */
  version: number;
  readonly #moving: MovingTables | undefined;

  constructor(
    services: SeedServices,
    folder: string,
    { options, movingUids }: SeedStart,
    loaded: MetaLoader,
  ) {
    const { fs, clock, logger } = services;
    this.#moving = movingUids && new MovingTables(movingUids);
    this.metaStore = MetaStore.open(fs, `${folder}/meta`, { clock, logger, loaded });
    try {
      const columnsOf = (tid: number): ReturnType<Meta['columnsOf']> => this.meta.columnsOf(tid);
      this.store = Store.open({ ...services, options, dir: `${folder}/tsdb`, columnsOf });
    } catch (error) {
      this.metaStore.close();
      throw error;
    }
    this.version = this.store.flushedVersion;
  }

  get meta(): Meta {
    return this.metaStore.meta;
  }

  /** Whether the seed receives a table's rows. */
  isCopied(tid: number): boolean {
    return this.#moving?.has(this.meta, tid) ?? true;
  }

  dropTables(version: number, tids: Iterable<number>): void {
    this.store.dropTables(version, tids);
  }

  append(version: number, group: PayloadGroup, tids: Uint32Array): void {
    const copied = tids.map((tid) => (this.isCopied(tid) ? tid : 0));
    // The memtable would hold on to a group even if it skipped all its rows.
    if (copied.some((tid) => tid !== 0)) this.store.append(version, group, copied);
  }
}
