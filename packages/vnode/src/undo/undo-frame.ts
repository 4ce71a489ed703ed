/** The frames of an undo file (docs/internals/formats/undo.md). Pure. */
import { crc32 } from 'node:zlib';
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

/** `version` is that of the WAL record that changed the rows. */
const origin = { version: f64, schemaUid: f64, columns: undoColumns };

const undoFrame = union({
  /** Copied rows. With `hasNewValues`, those of an `update` follow the `columns`, without the timestamp. */
  rows: variant(1, {
    ...origin,
    tables: list(struct({ uid: f64, rows: count })),
    hasNewValues: bool,
    vectors: bytes,
  }),
  /** The rows in these ranges of linked segment files. */
  links: variant(2, {
    ...origin,
    manifest: bytes,
    ranges: list(struct({ uid: f64, tid: u32, from: f64, to: f64 })),
  }),
});

/** Some rows that one WAL record has deleted or replaced. */
export type UndoFrame = TypeOf<typeof undoFrame>;

/** The fields that all frames of one record and schema share. */
export type FrameOrigin = Pick<UndoFrame, 'version' | 'schemaUid' | 'columns'>;

/** The types of the vectors in a frame of copied rows. A stored time in nanoseconds is no integer. */
export function vectorTypes(columns: FrameOrigin['columns'], hasNewValues: boolean): SqlType[] {
  const values = columns.slice(1).map(({ type }) => type);
  return [SqlType.DOUBLE, ...values, ...(hasNewValues ? values : [])];
}

/** Encodes a frame after its length and checksum. */
export function encodeFrame(frame: UndoFrame): Uint8Array {
  const body = encode(undoFrame, frame);
  const framed = new Uint8Array(HEADER_BYTES + body.length);
  const header = new DataView(framed.buffer);
  header.setUint32(0, body.length, true);
  header.setUint32(4, crc32(body), true);
  framed.set(body, HEADER_BYTES);
  return framed;
}

/** Returns the frame at `offset` and its end. Throws CorruptionError. */
export function readFrame(
  file: { readonly handle: FileHandle; readonly path: string },
  offset: number,
): { readonly frame: UndoFrame; readonly end: number } {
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
  return { frame: decodeStored(undoFrame, body, 'undo frame'), end };
}
