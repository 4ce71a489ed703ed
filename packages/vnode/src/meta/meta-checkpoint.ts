import { ByteWriter } from '@tdnode/common';
import { encodeChanges, schemaShape, uidList, type Change } from '@tdnode/contracts';
import type { NewRecord } from '@tdnode/wal';
import { MetaRecord } from './meta-loader.ts';
import { NO_EXPIRY, type Meta } from './meta.ts';
import type { TableView } from './table-map.ts';

/** Approximate size of one piece (log record) of a checkpoint. */
const PIECE_BYTES = 1024 * 1024;

/**
 * Encodes `meta` as pieces (docs/internals/formats/meta.md), each valid until the next is
 * requested. All pieces show `meta` as it was when the first was requested, so it may change while
 * the others are written.
 */
export function* checkpointPieces(meta: Meta, version: number): Generator<NewRecord, void> {
  const tables = meta.tables.view();
  const { lastChange } = meta;
  const schemaUids = new Map<number, number>();
  for (const { number, uid } of meta.schemas()) schemaUids.set(number, uid);
  const ending = encodeEnding(meta);
  const body = new ByteWriter(1024);
  const piece = new ByteWriter(1024);
  let tid = 1;
  do {
    piece.reset();
    piece.f64(version);
    piece.u32(tables.end);
    if (tid === 1) writeSchemas(piece, meta);
    else piece.varint(0);
    body.reset();
    let count = 0;
    for (; tid < tables.end && body.length < PIECE_BYTES; tid++) {
      if (!tables.has(tid)) continue;
      count++;
      writeTable(body, tables, tid, schemaUids.get(tables.schema(tid))!);
    }
    piece.varint(count);
    // Also reserve room for `lastChange`, which usually follows and would otherwise double the
    // buffer.
    piece.reserve(body.length + Float64Array.BYTES_PER_ELEMENT);
    piece.bytes(body.view());
    const isLast = tid >= tables.end;
    const hasEnding = isLast && ending.length > 0;
    if (lastChange > 0 || hasEnding) piece.f64(lastChange);
    if (hasEnding) piece.bytes(ending);
    yield { type: isLast ? MetaRecord.lastPiece : MetaRecord.piece, payload: piece.view() };
  } while (tid < tables.end);
}

function writeSchemas(writer: ByteWriter, meta: Meta): void {
  const schemas = [...meta.schemas()];
  writer.varint(schemas.length);
  for (const { uid, name, isSupertable, schema } of schemas) {
    writer.f64(uid);
    writer.string(name);
    writer.u8(isSupertable ? 1 : 0);
    schemaShape.write(writer, schema, 0);
  }
}

function writeTable(writer: ByteWriter, tables: TableView, tid: number, schemaUid: number): void {
  writer.u32(tid);
  writer.f64(tables.uid(tid));
  writer.f64(schemaUid);
  const nameStart = tables.nameStart(tid);
  writer.varint(tables.nameLength(tid));
  writer.range(tables.nameChunk(tid), nameStart, nameStart + tables.nameLength(tid));
  const tagsStart = tables.tagsStart(tid);
  writer.varint(tables.tagsLength(tid));
  writer.range(tables.tagsChunk(tid), tagsStart, tagsStart + tables.tagsLength(tid));
}

/**
 * Encodes the sections that only the last piece has: the marks, the senders, the sealed tables, and
 * changes that restore the remaining state. Unused sections at the end are left out.
 */
function encodeEnding(meta: Meta): Uint8Array {
  const { marks, senders } = meta;
  const rest = remainingChanges(meta);
  const hasSealed = rest.length > 0 || marks.sealed.size > 0;
  const hasSenders = hasSealed || !senders.isEmpty;
  const writer = new ByteWriter();
  if (hasSenders || marks.isUsed) marks.write(writer);
  if (hasSenders) senders.write(writer);
  if (hasSealed) uidList.write(writer, [...marks.sealed], 0);
  if (rest.length > 0) writer.bytes(encodeChanges(rest));
  return writer.view();
}

function remainingChanges(meta: Meta): Change[] {
  const changes: Change[] = meta.tracksRemovals ? [{ kind: 'trackRemovals' }] : [];
  if (meta.tagGuard.isOn) changes.push({ kind: 'guardTags', number: 0 });
  for (const { uid, expiry, keptColumns: columns } of meta.schemas()) {
    if (expiry !== NO_EXPIRY) changes.push({ kind: 'setExpiry', uid, expiry });
    if (columns.length > 0) changes.push({ kind: 'keepColumns', uid, columns });
  }
  return changes;
}
