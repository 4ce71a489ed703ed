/** The frames of an undo file (docs/internals/formats/undo.md). Pure. */
import { crc32, deflateRawSync, inflateRawSync } from 'node:zlib';
import {
  bool,
  bytes,
  count,
  decodeStored,
  encode,
  f64,
  list,
  struct,
  u32,
  union,
  variant,
  type TypeOf,
} from '@tdnode/codec';
import { CorruptionError, SqlType, type FileHandle } from '@tdnode/common';
import { undoColumns } from '@tdnode/contracts';

const HEADER_BYTES = 8;
/** The first byte of a body that is another body, deflated. */
const DEFLATED = 4;
/** Roughly one entry in a frame's list of tables. */
const TABLE_BYTES = 9;
/** A frame of rows is deflated if its list of tables takes at least this share of it. */
const DEFLATED_SHARE = 0.05;
/** A smaller body fits into one block of a disk anyway. */
const DEFLATED_BYTES_MIN = 4096;

/** `version` is that of the WAL record that changed the rows. */
const origin = { version: f64, schemaUid: f64, columns: undoColumns };

/** With `hasNewValues`, those of an `update` follow the `columns`, without the timestamp. */
const copied = {
  ...origin,
  tables: list(struct({ uid: f64, rows: count })),
  hasNewValues: bool,
  vectors: bytes,
};

const undoFrame = union({
  /** Copied rows, as release 0.5.0 wrote them. */
  rows: variant(1, copied),
  /** The rows in these ranges of linked segment files. */
  links: variant(2, {
    ...origin,
    manifest: bytes,
    ranges: list(struct({ uid: f64, tid: u32, from: f64, to: f64 })),
  }),
  /** Copied rows, encoded like a segment's shared block, with one run for each of `tables`. */
  runs: variant(3, copied),
});

/** Some rows that one WAL record has deleted or replaced. */
export type UndoFrame = TypeOf<typeof undoFrame>;

/** A frame whose rows are in linked files. */
export type LinksFrame = Extract<UndoFrame, { kind: 'links' }>;

/** The fields that all frames of one record and schema share. */
export type FrameOrigin = Pick<UndoFrame, 'version' | 'schemaUid' | 'columns'>;

/**
 * The types of the vectors in a frame of copied rows. The timestamp is a DOUBLE, because a stored
 * time of nanosecond precision is not an integer.
 */
export function vectorTypes(columns: FrameOrigin['columns'], hasNewValues: boolean): SqlType[] {
  const values = columns.slice(1).map(({ type }) => type);
  return [SqlType.DOUBLE, ...values, ...(hasNewValues ? values : [])];
}

/** The lengths of the runs in a frame of copied rows, if its vectors are encoded by runs. */
export function runsOf({
  kind,
  tables,
}: Pick<Exclude<UndoFrame, LinksFrame>, 'kind' | 'tables'>): Uint16Array | undefined {
  return kind === 'runs' ? Uint16Array.from(tables, ({ rows }) => rows) : undefined;
}

/** Vectors are compressed already, so only long lists of tables or ranges gain. */
function gainsByDeflating(frame: UndoFrame, bodyBytes: number): boolean {
  if (bodyBytes < DEFLATED_BYTES_MIN) return false;
  return frame.kind === 'links' || frame.tables.length * TABLE_BYTES >= DEFLATED_SHARE * bodyBytes;
}

/** Encodes a frame after its length and checksum. */
export function encodeFrame(frame: UndoFrame): Uint8Array {
  let body: Uint8Array = encode(undoFrame, frame);
  if (gainsByDeflating(frame, body.length))
    body = Buffer.concat([Uint8Array.of(DEFLATED), deflateRawSync(body, { level: 1 })]);
  const framed = new Uint8Array(HEADER_BYTES + body.length);
  const header = new DataView(framed.buffer);
  header.setUint32(0, body.length, true);
  header.setUint32(4, crc32(body), true);
  framed.set(body, HEADER_BYTES);
  return framed;
}

/** Returns the frame at `offset`, its end, and the file's checksum up to there. Throws CorruptionError. */
export function readFrame(
  file: { readonly handle: FileHandle; readonly path: string },
  offset: number,
  crcBefore = 0,
): { readonly frame: UndoFrame; readonly end: number; readonly crc: number } {
  const { handle, path } = file;
  const header = new DataView(new ArrayBuffer(HEADER_BYTES));
  handle.read(new Uint8Array(header.buffer), offset);
  const length = header.getUint32(0, true);
  const end = offset + HEADER_BYTES + length;
  if (length === 0 || end > handle.size())
    throw new CorruptionError(path, offset, 'a frame has a wrong length');
  const body = new Uint8Array(length);
  handle.read(body, offset + HEADER_BYTES);
  if (crc32(body) !== header.getUint32(4, true))
    throw new CorruptionError(path, offset, 'a frame has a wrong checksum');
  const crc = crc32(body, crc32(header, crcBefore));
  const plain = body[0] === DEFLATED ? new Uint8Array(inflateRawSync(body.subarray(1))) : body;
  return { frame: decodeStored(undoFrame, plain, 'undo frame'), end, crc };
}

/**
 * Throws CorruptionError unless the checksum of the frames that were read equals that of the frames
 * that were written.
 */
export function requireWhole(path: string, readCrc: number, writtenCrc: number): void {
  if (readCrc !== writtenCrc) throw new CorruptionError(path, 0, 'the file has a wrong checksum');
}
