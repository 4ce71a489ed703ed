/**
 * Scans one segment file for its intact records, its first damage and the highest version that its
 * headers record as synced (the known-synced version).
 */
import type { FileSystem } from '@tdnode/common';
import {
  RECORD_HEADER_BYTES,
  RecordField,
  SEGMENT_HEADER_BYTES,
  readRecordHeader,
  readSegmentHeader,
  recordBytes,
  type LogRecord,
  type RecordHeader,
} from './format.ts';
import { wrongVersion } from './record-run.ts';
import { SegmentIndex } from './segment-index.ts';

/** What a scan of one segment found. */
export interface SegmentScan {
  /** The size of the header and all records before the first damage. */
  readonly goodBytes: number;
  /** The version of the last good record, or one below the first version if there is none. */
  readonly lastVersion: number;
  /**
   * The highest known-synced version in the header or any intact record, including those after the
   * damage.
   */
  readonly knownSynced: number;
  /** The latest write time in the header and the good records, or 0 if there is none. */
  readonly lastTime: number;
  /** The write time in the header, or 0. */
  readonly timeBefore: number;
  /** What is wrong at `goodBytes`, or undefined if the whole file is intact. */
  readonly bad: string | undefined;
  /** The index of the records before the first damage. */
  readonly index: SegmentIndex;
}

/**
 * When searching for records after damage, a version this far above the expected one is
 * implausible.
 */
const VERSIONS_AHEAD_MAX = 1e9;

/** Reads the whole file into a new buffer. */
export function readSegment(fs: FileSystem, path: string): Uint8Array<ArrayBuffer> {
  using handle = fs.open(path, 'read');
  const bytes = new Uint8Array(handle.size());
  return bytes.subarray(0, handle.read(bytes, 0));
}

/** Verifies a whole segment that must start at `firstVersion`. */
export function scanSegment(bytes: Uint8Array, firstVersion: number): SegmentScan {
  const index = new SegmentIndex(firstVersion);
  const header = readSegmentHeader(bytes);
  if (typeof header === 'string' || header.firstVersion !== firstVersion) {
    const bad = typeof header === 'string' ? header : `first version ${header.firstVersion}`;
    const knownSynced = knownSyncedAfter(bytes, SEGMENT_HEADER_BYTES, firstVersion);
    const times = { lastTime: 0, timeBefore: 0 };
    return { goodBytes: 0, lastVersion: firstVersion - 1, knownSynced, ...times, bad, index };
  }
  let { knownSynced } = header;
  let version = firstVersion;
  const timeBefore = header.time;
  let lastTime = timeBefore;
  let at = SEGMENT_HEADER_BYTES;
  for (; at < bytes.length; version++) {
    const record = readRecordHeader(bytes, at);
    const bad = typeof record === 'string' ? record : wrongVersion(record.version, version);
    if (bad !== undefined) {
      knownSynced = Math.max(knownSynced, knownSyncedAfter(bytes, at, version));
      return {
        goodBytes: at,
        lastVersion: version - 1,
        knownSynced,
        lastTime,
        timeBefore,
        bad,
        index,
      };
    }
    if (typeof record === 'string') break;
    knownSynced = Math.max(knownSynced, record.knownSynced);
    lastTime = Math.max(lastTime, record.time);
    at += recordBytes(record.length);
    index.push(at, record.term, record.type);
  }
  return {
    goodBytes: at,
    lastVersion: version - 1,
    knownSynced,
    lastTime,
    timeBefore,
    bad: undefined,
    index,
  };
}

/** An intact record and its position. */
export interface FoundRecord {
  readonly at: number;
  readonly end: number;
  readonly header: RecordHeader;
}

/**
 * Searches from offset `from` for intact records with a version of at least `expected`, skipping
 * damage. There may be some even after a write that a power failure tore, because pages reach the
 * disk in any order.
 */
export function* findRecords(
  bytes: Uint8Array,
  from: number,
  expected: number,
): Generator<FoundRecord, void> {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  let at = from;
  while (at + RECORD_HEADER_BYTES <= bytes.length) {
    const version = view.getFloat64(at + RecordField.version, true);
    const isPlausible =
      version >= expected && version - expected < VERSIONS_AHEAD_MAX && Number.isInteger(version);
    const header = isPlausible ? readRecordHeader(bytes, at) : '';
    if (typeof header === 'string') {
      at += 8;
      continue;
    }
    const end = at + recordBytes(header.length);
    yield { at, end, header };
    at = end;
  }
}

function knownSyncedAfter(bytes: Uint8Array, from: number, expected: number): number {
  let highest = 0;
  for (const { header } of findRecords(bytes, from, expected))
    highest = Math.max(highest, header.knownSynced);
  return highest;
}

/**
 * Visits the records from `fromVersion` on until `visit` returns false, and returns the offset at
 * which it stopped. `bytes` must have passed `scanSegment`.
 */
export function visitSegment(
  bytes: Uint8Array<ArrayBuffer>,
  fromVersion: number,
  visit: (record: LogRecord) => void | false,
): number {
  let at = SEGMENT_HEADER_BYTES;
  while (at < bytes.length) {
    const header = readRecordHeader(bytes, at);
    if (typeof header === 'string') break;
    if (header.version >= fromVersion) {
      const start = at + RECORD_HEADER_BYTES;
      const payload = bytes.subarray(start, start + header.length);
      const { version, term, type } = header;
      if (visit({ version, term, type, payload }) === false) break;
    }
    at += recordBytes(header.length);
  }
  return at;
}
