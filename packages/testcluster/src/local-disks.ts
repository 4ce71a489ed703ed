import {
  DiskHealth,
  MAIN_DISK_THREAD,
  diskAccountOf,
  watchedFileSystem,
  type Clock,
  type Config,
  type FileSystem,
} from '@tdnode/common';
import type { Disks } from '@tdnode/server';
import type { MemoryFileSystem } from '@tdnode/testkit';

/** The size of a disk without a `capacity`. */
const DISK_BYTES = 100 * 1024 ** 3;
/** As often as a real watchdog measures. */
const MEASURE_MS = 2000;

/** One disk in memory, with its account. It has no reserve, and its state is always `ok`. */
export function localDisks(
  { dataDir, logDir }: Config,
  memory: MemoryFileSystem,
  clock: Clock,
): Disks {
  for (const folder of [dataDir, logDir]) memory.makeFolder(folder);
  memory.syncFolder('/');
  const disk = DiskHealth.create(dataDir, 1);
  const fs = watchedFileSystem(withOwnMethods(memory), [disk], MAIN_DISK_THREAD);
  const measure = (): void => {
    disk.setFigures({ totalBytes: Math.min(DISK_BYTES, memory.capacity) });
    disk.ledger.expire(clock.monotonic());
    diskAccountOf(fs, dataDir).measure();
  };
  measure();
  const timer = clock.every(MEASURE_MS, measure);
  return {
    fs,
    lister: memory.lister,
    all: [disk],
    secondaryDirs: [],
    mountPoint: '/',
    onJoined: () => {},
    isHealthy: async () => {},
    close: async () => timer.cancel(),
  };
}

/** `watchedFileSystem` copies the calls that it does not watch, which would miss those of a class. */
function withOwnMethods(fs: MemoryFileSystem & Pick<FileSystem, 'loads'>): FileSystem {
  return {
    ...(fs.loads && { loads: fs.loads }),
    open: (path, mode) => fs.open(path, mode),
    readFile: (path) => fs.readFile(path),
    exists: (path) => fs.exists(path),
    list: (path) => fs.list(path),
    makeFolder: (path) => fs.makeFolder(path),
    rename: (from, to) => fs.rename(from, to),
    unlink: (path) => fs.unlink(path),
    link: (from, to) => fs.link(from, to),
    removeFolder: (path) => fs.removeFolder(path),
    syncFolder: (path) => fs.syncFolder(path),
    freeBytes: () => Math.min(DISK_BYTES, fs.freeBytes()),
    totalBytes: () => Math.min(DISK_BYTES, fs.capacity),
    // Without a capacity, the free space does not depend on the files.
    ownBytes: (path) => (fs.capacity === Infinity ? 0 : fs.ownBytes(path)),
  };
}
