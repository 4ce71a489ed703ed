/** A segment that is there with all its records or not at all: written under another name, synced, renamed. */
import type { FileHandle, FileSystem } from '@tdnode/common';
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

/** Ending of the name of a segment that is being written; what a crash left of it may be removed. */
export const UNFINISHED = '.new';

/** A record to be written. */
export interface NewRecord {
  readonly type: number;
  readonly payload: Uint8Array;
}

/** The segment, and its file, open for more; the folder is still to be synced. */
interface WholeSegment {
  readonly segment: IndexedSegment;
  readonly handle: FileHandle;
  readonly bytes: number;
}

/** Throws what the disk throws, and has left nothing then. */
export function writeWholeSegment(
  fs: FileSystem,
  folder: string,
  firstVersion: number,
  records: Iterable<NewRecord>,
): WholeSegment {
  const path = `${folder}/${segmentName(firstVersion)}`;
  const unfinished = `${path}${UNFINISHED}`;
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
