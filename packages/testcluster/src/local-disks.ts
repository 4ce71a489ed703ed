import {
  DiskHealth,
  MAIN_DISK_THREAD,
  diskAccountOf,
  watchedFileSystem,
  type Clock,
  type Config,
  type FileSystem,
  type Logger,
} from '@tdnode/common';
import type { Disks } from '@tdnode/server';
import type { MemoryFileSystem } from '@tdnode/testkit';
import { LocalJournal, type JournaledFileSystem } from '@tdnode/wal';

/** The size of a disk without a `capacity`. */
const DISK_BYTES = 100 * 1024 ** 3;
/** As often as a real watchdog measures. */
const MEASURE_MS = 2000;
/** So small that its files are reused every few writes. */
const JOURNAL_FILE_BYTES = 128 * 1024;

interface DiskParts {
  readonly clock: Clock;
  readonly logger: Logger;
  /** See `LocalDnode.gatherMs`. */
  readonly gatherMs?: (() => number) | undefined;
}

/**
 * One disk in memory, with its account. It has no reserve, and its state is always `ok`. It has a
 * journal if its syncs take time.
 */
export function localDisks(
  { dataDir, logDir }: Config,
  memory: MemoryFileSystem,
  { clock, logger, gatherMs }: DiskParts,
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
  const { later: afterSync } = memory;
  const local =
    afterSync &&
    new LocalJournal({
      fs,
      clock,
      logger,
      dataDir,
      fileBytes: JOURNAL_FILE_BYTES,
      soon: (task) => {
        const waitMs = gatherMs?.() ?? 0;
        if (waitMs === 0) setImmediate(task);
        else clock.after(waitMs, task);
      },
      afterSync,
    });
  const journaled: JournaledFileSystem = { ...fs, journalOf: () => local?.journal };
  return {
    fs: journaled,
    journals: [],
    lister: memory.lister,
    all: [disk],
    secondaryDirs: [],
    mountPoint: '/',
    onJoined: () => {},
    isHealthy: async () => {},
    close: async () => {
      timer.cancel();
      local?.close();
    },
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
