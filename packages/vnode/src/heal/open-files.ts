/**
 * Opens a vnode's table metadata and store. If either is corrupt and the vgroup has other replicas,
 * empty placeholders are used instead: the replica's WAL is intact, so it keeps voting while its
 * files are fetched from another replica.
 */
import { CorruptionError, type FileSystem } from '@tdnode/common';
import { votersAndStandby, inspectReplica } from '@tdnode/sync';
import { Store, storeSummary, type StoreOptions } from '@tdnode/tsdb';
import { lostLogError, lostManifestError } from '../integrity/lost-files.ts';
import type { MetaLoader } from '../meta/meta-loader.ts';
import { MetaStore } from '../meta/meta-store.ts';

/** The two folders that hold a vnode's flushed state. */
export const PARTS = ['meta', 'tsdb'] as const;

/** One of `PARTS`. */
export type Part = (typeof PARTS)[number];

/**
 * Returns the path of the empty marker file that `taosd --repair` leaves when the metadata or
 * manifest that it rebuilt may differ from the other replicas'.
 */
export function rebuiltMark(folder: string, part: Part): string {
  return `${folder}/${part}/rebuilt`;
}

/** Returns the part that prevented the vnode in `folder` from opening. */
export function partOf(folder: string, openError: CorruptionError): Part {
  return openError.file.startsWith(`${folder}/tsdb`) ? 'tsdb' : 'meta';
}

const PLACEHOLDERS = 'placeholder';

/** A vnode's state apart from its WAL. */
export interface VnodeFiles {
  readonly metaStore: MetaStore;
  readonly store: Store;
  /** Set if these are placeholders: the error from opening the real files. */
  readonly openError: CorruptionError | undefined;
}

/** The store's options that do not depend on the folder. */
export type FileOptions = Omit<StoreOptions, 'dir' | 'columnsOf'>;

/**
 * Opens the metadata and the store. Throws CorruptionError or an I/O error, and then leaves nothing
 * open. See `MetaStoreOptions` for `loaded`.
 */
export function openVnodeFiles(
  options: FileOptions,
  folder: string,
  loaded?: MetaLoader,
): VnodeFiles {
  const { fs } = options;
  let files: VnodeFiles;
  try {
    files = openReal(options, folder, loaded);
  } catch (error) {
    if (!(error instanceof CorruptionError)) throw error;
    files = openPlaceholders(options, folder, error);
  }
  // Placeholders at version 0 do not prove that nothing was flushed. Assume that something was, so
  // that a missing WAL is an error and the replica does not vote with an empty one.
  const flushed = Math.max(files.store.flushedVersion, files.openError === undefined ? 0 : 1);
  const logError = lostLogError(fs, folder, flushed);
  if (logError === undefined) return files;
  closeVnodeFiles(files);
  throw logError;
}

/** Closes both, even if the first throws. */
export function closeVnodeFiles({ metaStore, store }: Omit<VnodeFiles, 'openError'>): void {
  try {
    metaStore.close();
  } finally {
    store.close();
  }
}

/** Durably removes the marker of `taosd --repair`. */
export function removeRebuiltMark(fs: FileSystem, folder: string, part: Part): void {
  if (!fs.exists(rebuiltMark(folder, part))) return;
  fs.unlink(rebuiltMark(folder, part));
  fs.syncFolder(`${folder}/${part}`);
}

function openReal(
  options: FileOptions,
  folder: string,
  loaded: MetaLoader | undefined,
): VnodeFiles {
  const { fs, clock, logger } = options;
  if (fs.exists(`${folder}/${PLACEHOLDERS}`)) fs.removeFolder(`${folder}/${PLACEHOLDERS}`);
  refuseRebuilt(fs, folder, 'meta');
  const metaStore = MetaStore.open(fs, `${folder}/meta`, { clock, logger, loaded });
  let store: Store | undefined;
  try {
    const columnsOf: StoreOptions['columnsOf'] = (tid) => metaStore.meta.columnsOf(tid);
    refuseRebuilt(fs, folder, 'tsdb');
    const manifestError = lostManifestError(fs, folder);
    if (manifestError !== undefined) throw manifestError;
    store = openStore({ ...options, dir: `${folder}/tsdb`, columnsOf }, folder);
    if (metaStore.version >= store.flushedVersion)
      return { metaStore, store, openError: undefined };
    const what = `changes after version ${metaStore.version} are missing`;
    throw new CorruptionError(`${folder}/meta`, 0, what);
  } catch (error) {
    store?.close();
    metaStore.close();
    throw error;
  }
}

function refuseRebuilt(fs: FileSystem, folder: string, part: Part): void {
  const mark = rebuiltMark(folder, part);
  if (fs.exists(mark)) throw new CorruptionError(mark, 0, 'files were rebuilt by --repair');
}

/** Opens the store. A missing segment is tolerated if other replicas can supply its rows. */
function openStore(options: StoreOptions, folder: string): Store {
  try {
    return Store.open(options);
  } catch (error) {
    if (!(error instanceof CorruptionError) || !error.file.endsWith('.seg')) throw error;
    const replica = inspectReplica(options.fs, folder);
    if (replica === undefined || votersAndStandby(replica.config).length < 2) throw error;
    return Store.open({ ...options, toleratesMissing: true });
  }
}

/**
 * Opens placeholders and leaves the real files untouched. Throws `openError` if there is no other
 * replica to fetch from, unless the error is only the marker of `taosd --repair`.
 */
function openPlaceholders(
  options: FileOptions,
  folder: string,
  openError: CorruptionError,
): VnodeFiles {
  const { fs, clock, logger } = options;
  const replica = inspectReplica(fs, folder);
  const isRebuilt = openError.file === rebuiltMark(folder, partOf(folder, openError));
  if (replica === undefined || (votersAndStandby(replica.config).length < 2 && !isRebuilt))
    throw openError;
  const dir = `${folder}/${PLACEHOLDERS}`;
  fs.removeFolder(dir);
  fs.makeFolder(dir);
  const version = flushedVersion(fs, folder) ?? replica.logStart;
  const metaStore = MetaStore.open(fs, dir, { clock, logger });
  const store = Store.placeholder({ ...options, dir, columnsOf: () => undefined }, version);
  return { metaStore, store, openError };
}

/**
 * Returns the flushed version that the manifest records, or undefined if the manifest is missing or
 * corrupt.
 */
function flushedVersion(fs: FileSystem, folder: string): number | undefined {
  if (lostManifestError(fs, folder) !== undefined) return undefined;
  try {
    return storeSummary(fs, `${folder}/tsdb`).flushedVersion;
  } catch (error) {
    if (error instanceof CorruptionError) return undefined;
    throw error;
  }
}
