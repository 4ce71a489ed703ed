/** Reads and verifies runs of consecutive records from a segment file. */
import { CorruptionError, type FileSystem } from '@tdnode/common';
import { readRecordHeader, recordBytes } from './format.ts';

/** A record that was written successfully but cannot be read back. Other replicas may have it. */
export class DamagedRecordError extends CorruptionError {
  /** The record's version. Later records of the segment were not checked. */
  readonly version: number;

  constructor(
    file: string,
    place: { readonly offset: number; readonly version: number },
    what: string,
  ) {
    super(file, place.offset, `version ${place.version}: ${what}`);
    this.version = place.version;
  }
}

/** The bytes `[start, end)` of a segment file: complete records from `firstVersion` on. */
export interface RecordRun {
  readonly firstVersion: number;
  readonly start: number;
  readonly end: number;
}

/** Reads a run and verifies each record. Throws DamagedRecordError or an I/O error. */
export function readRun(fs: FileSystem, path: string, run: RecordRun): Uint8Array<ArrayBuffer> {
  const { start, end } = run;
  const bytes = new Uint8Array(end - start);
  using handle = fs.open(path, 'read');
  const count = handle.read(bytes, start);
  let version = run.firstVersion;
  for (let at = 0; at < bytes.length; version++) {
    const header = readRecordHeader(bytes.subarray(0, count), at);
    const what = typeof header === 'string' ? header : wrongVersion(header.version, version);
    if (what !== undefined)
      throw new DamagedRecordError(path, { offset: start + at, version }, what);
    if (typeof header !== 'string') at += recordBytes(header.length);
  }
  return bytes;
}

/** Returns an error message if a record does not have the version that its position implies. */
export function wrongVersion(found: number, expected: number): string | undefined {
  return found === expected ? undefined : `version ${found} where ${expected} was expected`;
}
