/** Entry point of the thread that writes the journal of one data folder. */
import { parentPort, workerData } from 'node:worker_threads';
import {
  DiskHealth,
  nodeFileSystem,
  systemClock,
  threadLogger,
  watchedFileSystem,
} from '@tdnode/common';
import { runJournalWriter } from '@tdnode/wal';
import type { JournalThreadData } from './disk-journal.ts';

const { journal, disk, thread } = workerData as JournalThreadData;

// WALs can do without the journal, so it leaves the reserve of a full disk to them.
const health = new DiskHealth({ ...disk, reserve: undefined });

runJournalWriter(journal, {
  fs: watchedFileSystem(nodeFileSystem, [health], thread),
  clock: systemClock,
  logger: threadLogger('journal', (entry) => parentPort!.postMessage(entry, [])),
});
