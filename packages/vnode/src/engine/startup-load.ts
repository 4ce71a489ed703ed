/**
 * Before an engine starts, loads the small files of its vnodes into the system's cache in parallel,
 * because opening the vnodes reads them one by one. Segments are not loaded. A large file gains
 * nothing from it, since it takes one long read anyway.
 */
import {
  Prefetcher,
  isSystemError,
  type FileRange,
  type FileSystem,
  type LoadQueue,
} from '@tdnode/common';
import { CONFIG, vnodeFolder, vnodeIds } from './vnode-folder.ts';

/** The most bytes that all engines load, so that none is evicted before it is read. */
const LOADED_BYTES = 128 * 1024 * 1024;
/** The vnodes whose folders are listed at once. */
const VNODES_AT_ONCE = 16;
/** At most so many configurations are read to find out whether reads are slow. */
const PROBED_VNODES = 3;
/** Loads would cost more than they save if a small file is read within this time. */
const FAST_READ_MS = 0.5;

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

/** Returns undefined if the files are cached or the disk is fast, so that the engine can start at once. */
export function loadVnodeFiles(engine: StartingEngine): Promise<void> | undefined {
  const { fs, dataDirs, index, count } = engine;
  const vnodes = dataDirs.flatMap((dataDir) =>
    vnodeIds({ fs, dataDir })
      .filter((vgId) => vgId % count === index)
      .map((vgId) => vnodeFolder({ dataDir }, vgId)),
  );
  return vnodes.length > 0 && areReadsSlow(fs, vnodes) ? loadFilesOf(vnodes, engine) : undefined;
}

/**
 * Times the reads of a few vnodes' configuration files. A running vnode never reads those, so they
 * are the first to leave the system's cache.
 */
function areReadsSlow(fs: StartingEngine['fs'], vnodes: readonly string[]): boolean {
  const { clock, cache } = fs.loads;
  for (const vnode of vnodes.slice(0, PROBED_VNODES)) {
    const began = clock.monotonic();
    try {
      fs.readFile(`${vnode}/${CONFIG}`);
    } catch (error) {
      // Opening the vnode meets the same error, and reports it.
      if (isSystemError(error)) continue;
      throw error;
    }
    if (clock.monotonic() - began < FAST_READ_MS) return false;
    if (cache.hasUsedDisk()) return true;
  }
  // Every read was slow, but none counted as a disk access, as on a network file system.
  return true;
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
