/** Reads records that were copied out of a log, headers included, as archives and splits carry them. */
import { CorruptionError } from '@tdnode/common';
import { RECORD_HEADER_BYTES, readRecordHeader, recordBytes, type LogRecord } from './format.ts';

/** A record, with its write time and where its header begins. */
export interface CopiedRecord extends LogRecord {
  readonly time: number;
  readonly offset: number;
}

/** Each record in `bytes`. Throws CorruptionError, naming `source`, at one that is cut off or has a wrong checksum. */
export function* recordsIn(
  bytes: Uint8Array<ArrayBuffer>,
  source: string,
): Generator<CopiedRecord, void> {
  for (let offset = 0; offset < bytes.length;) {
    const header = readRecordHeader(bytes, offset);
    if (typeof header === 'string') throw new CorruptionError(source, offset, header);
    const { version, term, type, time, length } = header;
    const start = offset + RECORD_HEADER_BYTES;
    yield { version, term, type, time, offset, payload: bytes.subarray(start, start + length) };
    offset += recordBytes(length);
  }
}
