/** The writer of checkpoints of format 1. Their bytes do not depend on how the pages are filled, so tests use them as a digest of a state. */
import { crc32 } from 'node:zlib';
import { ByteWriter, runSteps, type Steps } from '@tdnode/common';
import { listOf } from '../pages/table-index.ts';
import type { TableList } from '../pages/table-list.ts';
import {
  Format,
  crcOfHeader,
  definitionsOf,
  encodeHeader,
  encodeNextIds,
} from '../sdb/checkpoint-format.ts';
import {
  contentRecords,
  droppedRecordWith,
  droppedRecords,
  freezeDirectory,
} from '../sdb/directory.ts';
import { FrozenRecords } from '../sdb/frozen-records.ts';
import type { SdbState } from '../sdb/state.ts';

/** Encodes a whole checkpoint in memory. */
export function encodeCheckpoint(state: SdbState, version: number): Uint8Array {
  const body = Buffer.concat(runSteps(flatBodyOf(state)));
  const header = { format: Format.flat, version, bodyBytes: body.length };
  return new Uint8Array(
    Buffer.concat([encodeHeader(header, crc32(body, crcOfHeader(header))), body]),
  );
}

/** Takes the state as it is now. The steps return the body of the file, in pieces. */
function flatBodyOf(state: SdbState): Steps<Uint8Array[]> {
  const nextIds = encodeNextIds(state);
  const droppedDatabases = Array.from(state.dropped.values(), (entry) => {
    const contents = state.droppedContents.get(entry.id)!;
    return droppedRecordWith('', entry, contentRecords(entry.name, contents));
  });
  const dbs = Array.from(state.dbs.values(), (db) => {
    const head = new ByteWriter(64);
    head.string(db.name);
    head.u32(db.room);
    head.u16(db.current);
    head.varint(db.tables.size);
    return { name: db.name, head: head.view(), directory: freezeDirectory(db) };
  });
  const records = new FrozenRecords([
    ...definitionsOf(state, droppedDatabases),
    ...dbs.map(({ name, directory }) => droppedRecords(name, directory)),
  ]);
  return (function* encode(): Steps<Uint8Array[]> {
    const dbCount = new ByteWriter(8);
    dbCount.varint(dbs.length);
    const pieces = [nextIds, ...(yield* records.encode()), dbCount.view()];
    for (const { head, directory } of dbs) {
      pieces.push(head);
      yield* encodeTables(listOf(directory.tables), pieces);
    }
    return pieces;
  })();
}

function* encodeTables(list: TableList, pieces: Uint8Array[]): Steps<void> {
  const writer = new ByteWriter(1024);
  const steps = list.steps(({ name, uid, vgId, schemaUid, created }) => {
    writer.varint(name.length);
    writer.bytes(name);
    writer.f64(uid);
    writer.u32(vgId);
    writer.f64(schemaUid);
    writer.f64(created);
  });
  for (const pause of steps) {
    pieces.push(writer.copy());
    writer.reset();
    yield pause;
  }
  pieces.push(writer.copy());
}
