/** Format 1 of the checkpoint, which lists every table. It is written until all dnodes can read format 2. */
import { ByteWriter, type ByteReader, type Steps } from '@tdnode/common';
import { PAGE_ROWS } from '../pages/page.ts';
import { listOf } from '../pages/table-index.ts';
import type { TableList } from '../pages/table-list.ts';
import { beginWithTables } from './apply.ts';
import { definitionsOf, encodeNextIds } from './checkpoint-format.ts';
import { countTables } from './db-state.ts';
import { contentRecords, droppedRecordWith, droppedRecords, freezeDirectory } from './directory.ts';
import { FrozenRecords } from './frozen-records.ts';
import type { SdbState } from './state.ts';

/** Takes the state as it is now. The steps return the body of the file, in pieces. */
export function flatBodyOf(state: SdbState): Steps<Uint8Array[]> {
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

/** Reads what follows the records. The caller checks the reader for an error. */
export function* readFlatTables(reader: ByteReader, state: SdbState): Steps<void> {
  for (let left = reader.varint(); left > 0 && reader.error === undefined; left--)
    yield* readTables(reader, state);
}

function* readTables(reader: ByteReader, state: SdbState): Steps<void> {
  const db = state.dbs.get(reader.string());
  if (db === undefined) return reader.fail('tables of an unknown database');
  db.room = reader.u32();
  db.current = reader.u16();
  for (let left = reader.varint(); left > 0; left--) {
    const name = reader.bytes(reader.varint());
    const uid = reader.f64();
    const vgId = reader.u32();
    const schemaUid = reader.f64();
    const created = reader.f64();
    if (reader.error !== undefined) return undefined;
    const schema = db.schemaByUid.get(schemaUid);
    if (schema === undefined) return reader.fail('a table without a schema');
    const vgroup = db.vgroupById.get(vgId);
    if (vgroup === undefined) return reader.fail('a table without a vgroup');
    db.tables.add(name, { uid, vgId, schemaUid, created });
    countTables(schema, vgroup, 1);
    if (left % PAGE_ROWS === 0) yield;
  }
  return beginWithTables(db);
}
