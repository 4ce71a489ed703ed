/**
 * Reads records that were copied out of a log with their headers, as for a WAL archive or a vgroup
 * split.
 */
import { CorruptionError } from '@tdnode/common';
import {
  RECORD_HEADER_BYTES,
  readRecordHeader,
  recordBytes,
  verifiedRecordHeader,
} from './format.ts';
import type { LogRecord, RecordHeader } from './format.ts';

/** A record with its write time and the offset of its header. */
export interface CopiedRecord extends LogRecord {
  readonly time: number;
  readonly offset: number;
}

/**
 * Iterates over the records in `bytes`. Throws CorruptionError, naming `source`, at one that is
 * truncated or has a wrong checksum.
 */
export function recordsIn(
  bytes: Uint8Array<ArrayBuffer>,
  source: string,
): Generator<CopiedRecord, void> {
  return walk(bytes, (offset) => {
    const header = readRecordHeader(bytes, offset);
    if (typeof header === 'string') throw new CorruptionError(source, offset, header);
    return header;
  });
}

/**
 * Iterates over records that this process has just read from a log, without verifying their
 * checksums again.
 */
export function verifiedRecordsIn(bytes: Uint8Array<ArrayBuffer>): Generator<CopiedRecord, void> {
  return walk(bytes, (offset) => verifiedRecordHeader(bytes, offset));
}

function* walk(
  bytes: Uint8Array<ArrayBuffer>,
  headerAt: (offset: number) => RecordHeader,
): Generator<CopiedRecord, void> {
  for (let offset = 0; offset < bytes.length;) {
    const { version, term, type, time, length } = headerAt(offset);
    const start = offset + RECORD_HEADER_BYTES;
    yield { version, term, type, time, offset, payload: bytes.subarray(start, start + length) };
    offset += recordBytes(length);
  }
}
