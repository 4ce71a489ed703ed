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

/** Writes `records` as a new segment. On an I/O error, removes the temporary file and rethrows. */
export function writeWholeSegment(
  fs: FileSystem,
  folder: string,
  firstVersion: number,
  records: Iterable<NewRecord>,
): WholeSegment {
  const path = `${folder}/${segmentName(firstVersion)}`;
  const unfinished = `${path}${UNFINISHED_SUFFIX}`;
  const index = new SegmentIndex(firstVersion);
  const handle = fs.open(unfinished, 'create');
  try {
    const knownSynced = firstVersion - 1;
    handle.write(writeSegmentHeader(firstVersion, knownSynced), 0);
    let bytes = SEGMENT_HEADER_BYTES;
    for (const { type, payload } of records) {
      const record = new Uint8Array(recordBytes(payload.length));
      record.set(payload, RECORD_HEADER_BYTES);
      const version = index.lastVersion + 1;
      const { length } = payload;
      writeRecordHeader(record, 0, { length, type, term: 0, version, knownSynced, time: 0 });
      handle.write(record, bytes);
      bytes += record.length;
      index.push(bytes, 0, type);
      freeBuffers([record]);
    }
    handle.sync();
    fs.rename(unfinished, path);
    return { segment: { firstVersion, path, index }, handle, bytes };
  } catch (error) {
    handle.close();
    if (fs.exists(unfinished)) fs.unlink(unfinished);
    throw error;
  }
}
