import { freeBuffers, type FileHandle, type FileSystem } from '@tdnode/common';
import { SEGMENT_HEADER_BYTES } from './format.ts';
import { readRun } from './record-run.ts';
import type { IndexedSegment, Recovered } from './recover.ts';

/**
 * The size of one write. A copy-on-write file system needs space even to overwrite, and on a full
 * disk only small writes get it from the reserve.
 */
const RUN_BYTES = 256 * 1024;

/**
 * Makes a recovered log durable, by writing all that is not known to be synced again and then
 * syncing it.
 *
 * A sync alone is not enough. If an earlier sync has failed, its bytes are still readable but never
 * reach the disk, and no process can tell. New records would state that they are synced, and so
 * turn the hole into corruption at the next reboot.
 *
 * The same bytes go to the same place. That takes no space, and a crash at any point loses nothing.
 */
export function rewriteUnsynced(fs: FileSystem, folder: string, found: Recovered): void {
  for (const segment of found.segments) {
    const { firstVersion, index, path } = segment;
    const from = Math.max(firstVersion, found.knownSynced + 1);
    const hasUnsyncedRecords = from <= index.lastVersion;
    // The sync of any record covers its segment's header too.
    const hasUnsyncedHeader = from === firstVersion;
    if (!hasUnsyncedRecords && !hasUnsyncedHeader) continue;
    const handle = fs.open(path, 'write');
    try {
      if (hasUnsyncedHeader) rewriteHeader(handle);
      // Nothing depends on an empty segment until its first record is synced.
      if (!hasUnsyncedRecords) continue;
      rewriteRecords(fs, handle, segment, from);
      handle.sync();
    } finally {
      handle.close();
    }
  }
  fs.syncFolder(folder);
}

function rewriteHeader(handle: FileHandle): void {
  const header = new Uint8Array(SEGMENT_HEADER_BYTES);
  handle.read(header, 0);
  handle.write(header, 0);
}

function rewriteRecords(
  fs: FileSystem,
  handle: FileHandle,
  { index, path }: IndexedSegment,
  from: number,
): void {
  for (let firstVersion = from; firstVersion <= index.lastVersion;) {
    const start = index.startOf(firstVersion);
    const to = Math.max(firstVersion, index.lastWithin(start + RUN_BYTES));
    // The records are verified again, because the system may have evicted them since the scan.
    const records = readRun(fs, path, { firstVersion, start, end: index.endOf(to) });
    for (let at = 0; at < records.length; at += RUN_BYTES)
      handle.write(records.subarray(at, at + RUN_BYTES), start + at);
    freeBuffers([records]);
    firstVersion = to + 1;
  }
}
