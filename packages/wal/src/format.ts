/**
 * The layout of a WAL segment file, shared by the writer and the reader. See
 * docs/internals/formats/wal.md.
 *
 * A segment is a 32-byte header followed by records. A record is a 32-byte header and a payload
 * padded to a multiple of 8, so every payload is 8-byte aligned. All numbers are little-endian.
 */
import { crc32 } from 'node:zlib';

/** `TDNDWAL\n` as eight bytes. */
const SEGMENT_MAGIC = new Uint8Array([0x54, 0x44, 0x4e, 0x44, 0x57, 0x41, 0x4c, 0x0a]);

/** The format that is written. Format 1, which has no write times, is still read. */
export const FORMAT_VERSION = 2;

/**
 * Flag of a record that has a write time. With it, `knownSynced` is stored as a u32 distance below
 * the record's version. Without it, bytes 24 to 31 are `knownSynced` itself, as a double.
 */
const TIMED = 1;

/**
 * Stored when the distance from a record's version down to its `knownSynced` overflows its field.
 * `knownSynced` then reads back as 0.
 */
const UNKNOWN_DISTANCE = 0xffff_ffff;

/** Bytes before the first record. */
export const SEGMENT_HEADER_BYTES = 32;

/** Bytes before each payload. Callers of `Log.add` must leave this much space. */
export const RECORD_HEADER_BYTES = 32;

/** A larger length is treated as corruption. This is far above the size of any real write. */
export const MAX_PAYLOAD_BYTES = 256 * 1024 * 1024;

/** The offsets of a record header's fields. */
export const RecordField = {
  length: 0,
  crc: 4,
  type: 8,
  flags: 9,
  timeHigh: 10,
  term: 12,
  version: 16,
  knownSynced: 24,
  timeLow: 28,
} as const;

/** A decoded record header. */
export interface RecordHeader {
  /** The payload size, without padding. */
  readonly length: number;
  readonly type: number;
  readonly term: number;
  readonly version: number;
  /**
   * The highest version known to be synced when this record was written. Recovery uses it to tell
   * corruption from an incomplete last write.
   */
  readonly knownSynced: number;
  /** The write time: when the leader logged the record, in ms since 1970, or 0 if unknown. */
  readonly time: number;
}

/** A record as `Log.read` delivers it. */
export interface LogRecord {
  readonly version: number;
  readonly term: number;
  readonly type: number;
  /** 8-byte aligned, and may be retained. */
  readonly payload: Uint8Array<ArrayBuffer>;
}

/** Rounds up to a multiple of 8. */
export function padded(length: number): number {
  return (length + 7) & ~7;
}

/** The size of a record with a payload of `length` bytes, including header and padding. */
export function recordBytes(length: number): number {
  return RECORD_HEADER_BYTES + padded(length);
}

/**
 * Writes the header at offset `at` and zeroes the padding. The payload must already be in place.
 */
export function writeRecordHeader(bytes: Uint8Array, at: number, header: RecordHeader): void {
  const view = new DataView(bytes.buffer, bytes.byteOffset + at, RECORD_HEADER_BYTES);
  const end = at + recordBytes(header.length);
  for (let i = at + RECORD_HEADER_BYTES + header.length; i < end; i++) bytes[i] = 0;
  view.setUint32(RecordField.length, header.length, true);
  view.setUint8(RecordField.type, header.type);
  view.setUint8(RecordField.flags, TIMED);
  view.setUint16(RecordField.timeHigh, header.time / 2 ** 32, true);
  view.setUint32(RecordField.term, header.term, true);
  view.setFloat64(RecordField.version, header.version, true);
  const distance = Math.min(header.version - header.knownSynced, UNKNOWN_DISTANCE);
  view.setUint32(RecordField.knownSynced, distance, true);
  view.setUint32(RecordField.timeLow, header.time % 2 ** 32, true);
  view.setUint32(RecordField.crc, recordCrc(bytes, at, end), true);
}

/** CRC-32 of a record from its type on, padding included, seeded with its length. */
function recordCrc(bytes: Uint8Array, at: number, end: number): number {
  const seed = crc32(bytes.subarray(at, at + 4));
  return crc32(bytes.subarray(at + RecordField.type, end), seed);
}

/**
 * Verifies the record at `at` and returns its header, or an error message if it is truncated or
 * corrupt.
 */
export function readRecordHeader(bytes: Uint8Array, at: number): RecordHeader | string {
  if (bytes.length - at < RECORD_HEADER_BYTES) return 'record header cut off';
  const view = new DataView(bytes.buffer, bytes.byteOffset + at, RECORD_HEADER_BYTES);
  const length = view.getUint32(RecordField.length, true);
  if (length > MAX_PAYLOAD_BYTES) return 'record length out of range';
  const end = at + recordBytes(length);
  if (end > bytes.length) return 'record cut off';
  if (view.getUint32(RecordField.crc, true) !== recordCrc(bytes, at, end)) {
    return 'record checksum mismatch';
  }
  return headerOf(view);
}

/** Returns the header of a record that `readRecordHeader` has already verified. */
export function verifiedRecordHeader(bytes: Uint8Array, at: number): RecordHeader {
  return headerOf(new DataView(bytes.buffer, bytes.byteOffset + at, RECORD_HEADER_BYTES));
}

function headerOf(view: DataView): RecordHeader {
  const version = view.getFloat64(RecordField.version, true);
  const isTimed = (view.getUint8(RecordField.flags) & TIMED) !== 0;
  return {
    length: view.getUint32(RecordField.length, true),
    type: view.getUint8(RecordField.type),
    term: view.getUint32(RecordField.term, true),
    version,
    knownSynced: isTimed
      ? knownSyncedOf(view, version)
      : view.getFloat64(RecordField.knownSynced, true),
    time: isTimed ? timeOf(view) : 0,
  };
}

function knownSyncedOf(header: DataView, version: number): number {
  const distance = header.getUint32(RecordField.knownSynced, true);
  return distance === UNKNOWN_DISTANCE ? 0 : version - distance;
}

function timeOf(header: DataView): number {
  const high = header.getUint16(RecordField.timeHigh, true);
  return high * 2 ** 32 + header.getUint32(RecordField.timeLow, true);
}

/** A decoded segment header. */
export interface SegmentHeader {
  readonly firstVersion: number;
  readonly knownSynced: number;
  /** An upper bound on the write times of all earlier records, or 0 if unknown. */
  readonly time: number;
}

/** Encodes a segment header. The known-synced version and the time are stored as in a record. */
export function writeSegmentHeader(
  firstVersion: number,
  knownSynced: number,
  time = 0,
): Uint8Array<ArrayBuffer> {
  const bytes = new Uint8Array(SEGMENT_HEADER_BYTES);
  const view = new DataView(bytes.buffer);
  bytes.set(SEGMENT_MAGIC);
  view.setUint16(8, FORMAT_VERSION, true);
  view.setUint16(RecordField.timeHigh, time / 2 ** 32, true);
  view.setFloat64(16, firstVersion, true);
  const distance = Math.min(Math.max(0, firstVersion - knownSynced), UNKNOWN_DISTANCE);
  view.setUint32(RecordField.knownSynced, distance, true);
  view.setUint32(RecordField.timeLow, time % 2 ** 32, true);
  view.setUint32(12, segmentCrc(bytes, FORMAT_VERSION), true);
  return bytes;
}

function segmentCrc(bytes: Uint8Array, format: number): number {
  const seed = format === 1 ? 0 : crc32(bytes.subarray(8, 12));
  return crc32(bytes.subarray(16, SEGMENT_HEADER_BYTES), seed);
}

/** Decodes a segment header, or returns an error message. */
export function readSegmentHeader(bytes: Uint8Array): SegmentHeader | string {
  if (bytes.length < SEGMENT_HEADER_BYTES) return 'segment header cut off';
  if (SEGMENT_MAGIC.some((byte, i) => bytes[i] !== byte)) return 'not a WAL segment';
  const view = new DataView(bytes.buffer, bytes.byteOffset, SEGMENT_HEADER_BYTES);
  const format = view.getUint16(8, true);
  if (format < 1 || format > FORMAT_VERSION)
    return `WAL format ${format}, this build supports up to ${FORMAT_VERSION}`;
  const hasStrayBits = format === 1 && view.getUint16(RecordField.timeHigh, true) !== 0;
  if (hasStrayBits || view.getUint32(12, true) !== segmentCrc(bytes, format))
    return 'segment header checksum mismatch';
  const firstVersion = view.getFloat64(16, true);
  return format === 1
    ? { firstVersion, knownSynced: view.getFloat64(24, true), time: 0 }
    : { firstVersion, knownSynced: knownSyncedOf(view, firstVersion), time: timeOf(view) };
}

const NAME = /^(\d{16})\.log$/;

/**
 * The file name of the segment that starts at this version, zero-padded so that names sort
 * numerically.
 */
export function segmentName(firstVersion: number): string {
  return `${String(firstVersion).padStart(16, '0')}.log`;
}

/** The first version in a segment's file name, or undefined for other names. */
export function segmentVersion(name: string): number | undefined {
  const match = NAME.exec(name);
  return match === null ? undefined : Number(match[1]);
}
