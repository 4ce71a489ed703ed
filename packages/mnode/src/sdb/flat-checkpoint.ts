/** Reads format 1 of the checkpoint, which lists every table. Clusters wrote it below feature level 40. */
import type { ByteReader, Steps } from '@tdnode/common';
import { PAGE_ROWS } from '../pages/page.ts';
import { beginWithTables } from './apply.ts';
import { countTables } from './db-state.ts';
import type { SdbState } from './state.ts';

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
