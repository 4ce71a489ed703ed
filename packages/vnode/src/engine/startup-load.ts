/**
 * Loads the small files of an engine's vnodes side by side, because opening the vnodes reads them
 * one by one. It reads no segment. A large file needs no load, since it takes one long read.
 */
import {
  Prefetcher,
  isSystemError,
  observedRead,
  type FileRange,
  type FileSystem,
  type LoadQueue,
} from '@tdnode/common';
import { CONFIG, vnodeFolder, vnodeIds } from './vnode-folder.ts';

/** The most bytes that all engines load, so that none is evicted before it is read. */
const LOADED_BYTES = 128 * 1024 * 1024;
/** The vnodes whose folders are listed at once. */
const VNODES_AT_ONCE = 16;
/** The vnodes whose configuration is read to find out whether files are cached. */
const PROBED_VNODES = 3;

/** By folder of a vnode, the files that opening it reads. */
const FILES_READ: readonly (readonly [folder: string, names: RegExp])[] = [
  ['', /^(config\.json|replica)$/],
  ['/wal', /\.log$/],
  ['/meta', /\.log$/],
  ['/tsdb', /^manifest$/],
];

/** Calls that wait for a disk on another thread. They reject with system errors. */
export interface AsyncFolders {
  list(folder: string): Promise<string[]>;
  sizeOf(path: string): Promise<number>;
}

/** An engine that is about to start. */
export interface StartingEngine {
  readonly fs: FileSystem & { readonly loads: LoadQueue };
  readonly folders: AsyncFolders;
  readonly dataDirs: readonly string[];
  readonly index: number;
  readonly count: number;
}

/** Returns undefined if the files seem to be cached, so that the engine can start at once. */
export function loadVnodeFiles(engine: StartingEngine): Promise<void> | undefined {
  const { fs, dataDirs, index, count } = engine;
  const vnodes = dataDirs.flatMap((dataDir) =>
    vnodeIds({ fs, dataDir })
      .filter((vgId) => vgId % count === index)
      .map((vgId) => vnodeFolder({ dataDir }, vgId)),
  );
  const isCold = vnodes.slice(0, PROBED_VNODES).some((vnode) => missesCache(fs, vnode));
  return isCold ? loadFilesOf(vnodes, engine) : undefined;
}

/** A running vnode never reads its configuration, so that is the first file to leave the cache. */
function missesCache(fs: StartingEngine['fs'], vnode: string): boolean {
  const { loads } = fs;
  const path = `${vnode}/${CONFIG}`;
  try {
    const handle = fs.open(path, 'read');
    try {
      observedRead({ path, handle, loads }, new Uint8Array(1), 0);
    } finally {
      handle.close();
    }
  } catch (error) {
    // Opening the vnode meets the same error, and reports it.
    if (!isSystemError(error)) throw error;
  }
  return loads.isWary(loads.clock.monotonic());
}

async function loadFilesOf(vnodes: readonly string[], engine: StartingEngine): Promise<void> {
  const files: FileRange[] = [];
  const unlisted = vnodes.values();
  const listRest = async (): Promise<void> => {
    for (const vnode of unlisted) files.push(...(await filesOf(vnode, engine.folders)));
  };
  await Promise.all(Array.from({ length: VNODES_AT_ONCE }, listRest));

  // Nothing else needs the disk yet, and this priority gets all of the queue's slots.
  const prefetcher = new Prefetcher(engine.fs.loads, 'query');
  const smallest = smallestWithin(files, LOADED_BYTES / engine.count);
  await new Promise((resolve) => prefetcher.load(smallest, resolve));
  prefetcher.close();
}

async function filesOf(vnode: string, folders: AsyncFolders): Promise<FileRange[]> {
  const files: FileRange[] = [];
  for (const [below, wanted] of FILES_READ) {
    const folder = vnode + below;
    const names = await orElse(folders.list(folder), []);
    for (const name of names.filter((one) => wanted.test(one))) {
      const path = `${folder}/${name}`;
      files.push({ path, position: 0, length: await orElse(folders.sizeOf(path), 0) });
    }
  }
  return files;
}

async function orElse<T>(call: Promise<T>, substitute: T): Promise<T> {
  try {
    return await call;
  } catch (error) {
    // Opening the vnode meets the same error, and reports it.
    if (isSystemError(error)) return substitute;
    throw error;
  }
}

function smallestWithin(files: readonly FileRange[], maxBytes: number): FileRange[] {
  const smallest: FileRange[] = [];
  let bytes = 0;
  for (const file of files.toSorted((a, b) => a.length - b.length)) {
    bytes += file.length;
    if (bytes > maxBytes) break;
    smallest.push(file);
  }
  return smallest;
}
