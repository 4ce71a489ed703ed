/**
 * Creates a segment atomically, by writing it under a temporary name, syncing it and renaming it.
 */
import { freeBuffers, type FileHandle, type FileSystem } from '@tdnode/common';
import {
  RECORD_HEADER_BYTES,
  SEGMENT_HEADER_BYTES,
  recordBytes,
  segmentName,
  writeRecordHeader,
  writeSegmentHeader,
} from './format.ts';
import type { IndexedSegment } from './recover.ts';
import { SegmentIndex } from './segment-index.ts';

/**
 * The file name suffix of a segment that is being written. Such files may be removed after a crash.
 */
export const UNFINISHED_SUFFIX = '.new';

/** A long segment is synced in parts of this size, so that no sync blocks the thread for long. */
const SYNC_BYTES = 8 * 1024 * 1024;

/** A record to be written. */
export interface NewRecord {
  readonly type: number;
  readonly payload: Uint8Array;
}

/** The new segment and its open handle. The caller must still sync the folder. */
interface WholeSegment {
  readonly segment: IndexedSegment;
  readonly handle: FileHandle;
  readonly bytes: number;
}

/**
 * Writes `records` as a new segment, and yields after each. Removes the temporary file if it is
 * abandoned, or on an I/O error, which it rethrows.
 */
export function* writeWholeSegment(
  fs: FileSystem,
  folder: string,
  firstVersion: number,
  records: Iterable<NewRecord>,
): Generator<void, WholeSegment> {
  const path = `${folder}/${segmentName(firstVersion)}`;
  const unfinished = `${path}${UNFINISHED_SUFFIX}`;
  const index = new SegmentIndex(firstVersion);
  const handle = fs.open(unfinished, 'create');
  let isComplete = false;
  try {
    handle.write(writeSegmentHeader(firstVersion, firstVersion - 1), 0);
    let bytes = SEGMENT_HEADER_BYTES;
    let syncedBytes = 0;
    for (const { type, payload } of records) {
      const record = new Uint8Array(recordBytes(payload.length));
      record.set(payload, RECORD_HEADER_BYTES);
      const version = index.lastVersion + 1;
      const { length } = payload;
      // The segment gets its name only once it is synced, so each record vouches for itself.
      const knownSynced = version;
      writeRecordHeader(record, 0, { length, type, term: 0, version, knownSynced, time: 0 });
      handle.write(record, bytes);
      bytes += record.length;
      index.push(bytes, 0, type);
      freeBuffers([record]);
      if (bytes - syncedBytes >= SYNC_BYTES) {
        handle.sync();
        syncedBytes = bytes;
      }
      yield;
    }
    handle.sync();
    fs.rename(unfinished, path);
    isComplete = true;
    return { segment: { firstVersion, path, index }, handle, bytes };
  } finally {
    if (!isComplete) {
      handle.close();
      if (fs.exists(unfinished)) fs.unlink(unfinished);
    }
  }
}
