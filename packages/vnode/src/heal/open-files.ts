/**
 * Opens a vnode's table metadata and store. If either is corrupt and the vgroup has other replicas, empty placeholders take
 * their place: the replica's log is sound, so it keeps voting while its files are fetched from another replica.
 */
import { CorruptionError, type FileSystem } from '@tdnode/common';
import { holders, inspectReplica } from '@tdnode/sync';
import { Store, storeSummary, type StoreOptions } from '@tdnode/tsdb';
import { lostLog, lostManifest } from '../integrity/lost-files.ts';
import { MetaStore } from '../meta/meta-store.ts';

/** The two folders that hold a vnode's flushed state. */
export const PARTS = ['meta', 'tsdb'] as const;

/** One of these folders. */
export type Part = (typeof PARTS)[number];

/** An empty file that `taosd --repair` leaves when the metadata or manifest that it rebuilt may differ from the other replicas'. */
export function rebuiltMark(folder: string, part: Part): string {
  return `${folder}/${part}/rebuilt`;
}

/** Which part kept the vnode in `folder` from opening. */
export function partOf(folder: string, unopened: CorruptionError): Part {
  return unopened.file.startsWith(`${folder}/tsdb`) ? 'tsdb' : 'meta';
}

const PLACEHOLDERS = 'placeholder';

/** What a vnode has besides its log. */
export interface VnodeFiles {
  readonly metaStore: MetaStore;
  readonly store: Store;
  /** Why these are placeholders; undefined: they are the real ones. */
  readonly unopened: CorruptionError | undefined;
}

/** What the store is opened with, apart from what depends on the folder. */
export type FileOptions = Omit<StoreOptions, 'dir' | 'columnsOf'>;

/** Nothing stays open when it throws. Throws CorruptionError, or what the disk throws. */
export function openVnodeFiles(options: FileOptions, folder: string): VnodeFiles {
  const { fs } = options;
  let files: VnodeFiles;
  try {
    files = openReal(options, folder);
  } catch (error) {
    if (!(error instanceof CorruptionError)) throw error;
    files = openPlaceholders(options, folder, error);
  }
  // A placeholder at version 0 does not know that nothing was flushed, and must not vote with an empty log.
  const flushed = Math.max(files.store.committedVersion, files.unopened === undefined ? 0 : 1);
  const noLog = lostLog(fs, folder, flushed);
  if (noLog === undefined) return files;
  closeVnodeFiles(files);
  throw noLog;
}

/** Closes both, even if the first throws. */
export function closeVnodeFiles({ metaStore, store }: Omit<VnodeFiles, 'unopened'>): void {
  try {
    metaStore.close();
  } finally {
    store.close();
  }
}

/** Removes the mark of `taosd --repair`, durably. */
export function removeRebuiltMark(fs: FileSystem, folder: string, part: Part): void {
  if (!fs.exists(rebuiltMark(folder, part))) return;
  fs.unlink(rebuiltMark(folder, part));
  fs.syncFolder(`${folder}/${part}`);
}

function openReal(options: FileOptions, folder: string): VnodeFiles {
  const { fs, clock, logger } = options;
  if (fs.exists(`${folder}/${PLACEHOLDERS}`)) fs.removeFolder(`${folder}/${PLACEHOLDERS}`);
  refuseRebuilt(fs, folder, 'meta');
  const metaStore = MetaStore.open(fs, `${folder}/meta`, { clock, logger });
  let store: Store | undefined;
  try {
    const columnsOf: StoreOptions['columnsOf'] = (tid) => metaStore.meta.columnsOf(tid);
    refuseRebuilt(fs, folder, 'tsdb');
    const noManifest = lostManifest(fs, folder);
    if (noManifest !== undefined) throw noManifest;
    store = openStore({ ...options, dir: `${folder}/tsdb`, columnsOf }, folder);
    if (metaStore.version >= store.committedVersion)
      return { metaStore, store, unopened: undefined };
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

/** Where other replicas can supply its rows, a missing segment is no reason to give up the others. */
function openStore(options: StoreOptions, folder: string): Store {
  try {
    return Store.open(options);
  } catch (error) {
    if (!(error instanceof CorruptionError) || !error.file.endsWith('.seg')) throw error;
    const replica = inspectReplica(options.fs, folder);
    if (replica === undefined || holders(replica.config).length < 2) throw error;
    return Store.open({ ...options, toleratesMissing: true });
  }
}

/** Throws `unopened` if no other replica could help. The real files are left as they are. */
function openPlaceholders(
  options: FileOptions,
  folder: string,
  unopened: CorruptionError,
): VnodeFiles {
  const { fs, clock, logger } = options;
  const replica = inspectReplica(fs, folder);
  const isRebuilt = unopened.file === rebuiltMark(folder, partOf(folder, unopened));
  if (replica === undefined || (holders(replica.config).length < 2 && !isRebuilt)) throw unopened;
  const dir = `${folder}/${PLACEHOLDERS}`;
  fs.removeFolder(dir);
  fs.makeFolder(dir);
  const version = flushedVersion(fs, folder) ?? replica.logStart;
  const metaStore = MetaStore.open(fs, dir, { clock, logger });
  const store = Store.placeholder({ ...options, dir, columnsOf: () => undefined }, version);
  return { metaStore, store, unopened };
}

/** Undefined: the manifest is missing or corrupt. */
function flushedVersion(fs: FileSystem, folder: string): number | undefined {
  if (lostManifest(fs, folder) !== undefined) return undefined;
  try {
    return storeSummary(fs, `${folder}/tsdb`).committedVersion;
  } catch (error) {
    if (error instanceof CorruptionError) return undefined;
    throw error;
  }
}
