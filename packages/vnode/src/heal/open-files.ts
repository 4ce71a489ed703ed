/**
 * Opens a vnode's table metadata and store. If either is corrupt and the vgroup has other replicas, empty placeholders take
 * their place: the replica's log is sound, so it keeps voting while its files are fetched from another replica.
 */
import { CorruptionError, type FileSystem } from '@tdnode/common';
import { holders, inspectReplica } from '@tdnode/sync';
import { Store, storeSummary, type StoreOptions } from '@tdnode/tsdb';
import { lostLog, lostManifest } from '../integrity/lost-files.ts';
import { MetaStore } from '../meta/meta-store.ts';

/** An empty file that `taosd --repair` leaves when the metadata or manifest that it rebuilt may differ from the other replicas'. */
export const REBUILT_MARK = 'rebuilt';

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
    if (fs.exists(`${folder}/${REBUILT_MARK}`))
      throw new CorruptionError(`${folder}/${REBUILT_MARK}`, 0, 'files were rebuilt by --repair');
    files = openReal(options, folder);
  } catch (error) {
    if (!(error instanceof CorruptionError)) throw error;
    files = openPlaceholders(options, folder, error);
  }
  const noLog = lostLog(fs, folder, files.store.committedVersion);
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
export function removeRebuiltMark(fs: FileSystem, folder: string): void {
  if (!fs.exists(`${folder}/${REBUILT_MARK}`)) return;
  fs.unlink(`${folder}/${REBUILT_MARK}`);
  fs.syncFolder(folder);
}

function openReal(options: FileOptions, folder: string): VnodeFiles {
  const { fs, clock, logger } = options;
  if (fs.exists(`${folder}/${PLACEHOLDERS}`)) fs.removeFolder(`${folder}/${PLACEHOLDERS}`);
  const noManifest = lostManifest(fs, folder);
  if (noManifest !== undefined) throw noManifest;
  const metaStore = MetaStore.open(fs, `${folder}/meta`, { clock, logger });
  let store: Store | undefined;
  try {
    const columnsOf: StoreOptions['columnsOf'] = (tid) => metaStore.meta.columnsOf(tid);
    store = Store.open({ ...options, dir: `${folder}/tsdb`, columnsOf });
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

/** Throws `unopened` if no other replica could help. The real files are left as they are. */
function openPlaceholders(
  options: FileOptions,
  folder: string,
  unopened: CorruptionError,
): VnodeFiles {
  const { fs, clock, logger } = options;
  const replica = inspectReplica(fs, folder);
  const isRebuilt = fs.exists(`${folder}/${REBUILT_MARK}`);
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
