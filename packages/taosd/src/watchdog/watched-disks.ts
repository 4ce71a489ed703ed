import { closeSync, statSync } from 'node:fs';
import { Worker } from 'node:worker_threads';
import {
  DiskHealth,
  DiskLedger,
  MAIN_DISK_THREAD,
  errorMessageOf,
  nodeFileLister,
  nodeFileSystem,
  openReserve,
  readVolumeSpaceSync,
  systemClock,
  threadEntry,
  watchedFileSystem,
  type Config,
  type DiskReserve,
  type FileSystem,
  type Logger,
  type SharedDisk,
} from '@tdnode/common';
import { mountPointOf, type DnodeIdentity } from '@tdnode/dnode';
import type { Disks } from '@tdnode/server';
import { journaledFileSystem, type SharedJournal } from '@tdnode/wal';
import { markAtJoin } from '../disks/data-disks.ts';
import { DiskJournal } from '../disks/disk-journal.ts';

/** The `workerData` of the watchdog thread. */
export interface WatchdogData {
  readonly config: Config;
  readonly shared: readonly SharedDisk[];
}

/** A log line from the watchdog thread. */
export interface DiskNotice {
  readonly level: 'info' | 'error';
  readonly text: string;
}

/** The `workerData` of a thread that writes one log line. */
export interface UrgentLine {
  readonly config: Config;
  readonly text: string;
  readonly timeMs: number;
}

/** The dependencies and settings of `WatchedDisks`. */
export interface WatchedDisksOptions {
  readonly config: Config;
  readonly secondaryDirs: readonly string[];
  readonly engines: number;
  readonly logger: Logger;
  /** Called if the thread of the watchdog or of a journal dies. */
  readonly onLost: (error: Error) => void;
}

/** The health check fails after this share of `diskExitTimeout`, so that a supervisor can act first. */
const UNHEALTHY_SHARE = 1 / 2;

/** The data disks of this process, their journals, and the thread that watches them (docs/operate/disks.md). */
export class WatchedDisks implements Disks {
  readonly all: readonly DiskHealth[];
  readonly journals: readonly SharedJournal[];
  readonly fs: FileSystem;
  readonly lister = nodeFileLister;
  readonly secondaryDirs: readonly string[];
  readonly mountPoint: string;
  readonly #onLost: (error: Error) => void;
  readonly #unhealthyMs: number;
  readonly #thread: Worker;
  readonly #journals: readonly DiskJournal[];

  constructor(options: WatchedDisksOptions) {
    const { config, secondaryDirs, logger, onLost } = options;
    this.secondaryDirs = secondaryDirs;
    this.mountPoint = mountPointOf(config.dataDir);
    this.#onLost = onLost;
    const all: DiskHealth[] = [];
    for (const folder of [config.dataDir, ...secondaryDirs])
      all.push(openDisk(folder, all, options));
    this.all = all;
    const walThreads = walThreadsOf(options);
    this.#journals = all.map((disk) => new DiskJournal(disk, { walThreads, logger, onLost }));
    this.journals = this.#journals.map(({ shared }) => shared);
    this.fs = journaledFileSystem(this.journals, {
      fs: watchedFileSystem(nodeFileSystem, this.all, MAIN_DISK_THREAD),
      clock: systemClock,
      logger,
      thread: MAIN_DISK_THREAD,
      // The mnode alone has nothing to share its syncs with.
      mayStart: () => false,
    });
    this.#unhealthyMs = (config.diskExitTimeout || Infinity) * 1000 * UNHEALTHY_SHARE;
    const workerData: WatchdogData = { config, shared: this.all.map(({ shared }) => shared) };
    this.#thread = new Worker(threadEntry(new URL('./watchdog-thread.js', import.meta.url)), {
      workerData,
      execArgv: [],
      resourceLimits: { maxYoungGenerationSizeMb: 1 },
    });
    this.#thread.on('message', ({ level, text }: DiskNotice) => logger[level]('DND', text));
    this.#thread.on('error', onLost);
    this.#thread.unref();
  }

  onJoined(identity: DnodeIdentity): void {
    markAtJoin(this.secondaryDirs, identity, this.#onLost);
  }

  async isHealthy(): Promise<void> {
    const stuckMs = Math.max(...this.all.map((disk) => disk.status().stuckMs));
    if (stuckMs >= this.#unhealthyMs)
      throw new Error(`a data disk has not answered for ${Math.floor(stuckMs / 1000)} s`);
  }

  /** Must be called after all writers have stopped, since they share the reserves' descriptors. */
  async close(): Promise<void> {
    await Promise.all(this.#journals.map((journal) => journal.close()));
    await this.#thread.terminate();
    for (const { shared } of this.all)
      if (shared.reserve !== undefined) closeSync(shared.reserve.descriptor);
  }
}

/** The main thread and the engines. */
function walThreadsOf({ engines }: WatchedDisksOptions): number {
  return 1 + engines;
}

function openDisk(
  folder: string,
  earlier: readonly DiskHealth[],
  options: WatchedDisksOptions,
): DiskHealth {
  const { logger } = options;
  const { totalBytes, freeBytes } = readVolumeSpaceSync(folder);
  let reserve: DiskReserve | undefined;
  try {
    reserve = openReserve(`${folder}/dnode/reserve`, totalBytes);
  } catch (error) {
    // The disk may still serve reads, and the watchdog reports its state.
    logger.warn('DND', `no space is reserved in dataDir ${folder}: ${errorMessageOf(error)}`);
  }
  const threads = walThreadsOf(options) + 1; // the last one writes the journal
  const device = statSync(folder).dev;
  const sibling = earlier.find((other) => other.status().device === device);
  const ledger = sibling?.shared.ledger ?? DiskLedger.allocate(threads, earlier.length);
  const disk = DiskHealth.create(folder, threads, { ledger, reserve });
  disk.setFigures({ totalBytes, freeBytes, device });
  disk.ledger.set('settledBytes', freeBytes);
  return disk;
}
