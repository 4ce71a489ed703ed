/**
 * The encoding of tables in `putTables` records: for each, the name, then uid, vgroup, schema uid
 * and creation time as varints.
 */
import { ByteReader, ByteWriter, CorruptionError } from '@tdnode/common';
import { schemaOfTable, type DbState } from './db-state.ts';

/** A table in the index, with its schema identified by uid. */
export interface TableEntry {
  /** UTF-8. May be a view that is valid only during a visit. */
  readonly name: Uint8Array;
  readonly uid: number;
  readonly vgId: number;
  readonly schemaUid: number;
  readonly created: number;
}

/** The table with this name and ordinal. */
export function entryOf(db: DbState, name: Uint8Array, ordinal: number): TableEntry {
  const { tables } = db;
  const [uid, vgId, created] = [tables.uid(ordinal), tables.vgId(ordinal), tables.created(ordinal)];
  return { name, uid, vgId, schemaUid: schemaOfTable(db, ordinal).uid, created };
}

/** Encodes the tables that `fill` adds. */
export function encodeTableRows(fill: (add: (table: TableEntry) => void) => void): Uint8Array {
  const writer = new ByteWriter(64);
  fill((table) => writeRow(writer, table));
  return writer.copy();
}

const rowWriter = new ByteWriter(256);

/** Encodes one table into a shared buffer. The result is valid until the next call. */
export function encodeTableRow(table: TableEntry): Uint8Array {
  rowWriter.reset();
  writeRow(rowWriter, table);
  return rowWriter.view();
}

function writeRow(writer: ByteWriter, { name, uid, vgId, schemaUid, created }: TableEntry): void {
  writer.varint(name.length);
  writer.bytes(name);
  writer.varint(uid);
  writer.varint(vgId);
  writer.varint(schemaUid);
  writer.varint(Math.max(0, Math.floor(created)));
}

/** Calls `visit` with each table. Throws CorruptionError. */
export function visitTableRows(rows: Uint8Array, visit: (table: TableEntry) => void): void {
  const reader = new ByteReader(rows);
  while (reader.remaining > 0) {
    const name = reader.bytes(reader.varint());
    const [uid, vgId, schemaUid] = [reader.varint(), reader.varint(), reader.varint()];
    const created = reader.varint();
    if (reader.error !== undefined)
      throw new CorruptionError('', reader.offset, `table rows: ${reader.error}`);
    visit({ name, uid, vgId, schemaUid, created });
  }
}

/** The numbers that follow a table's name. */
const ROW_NUMBERS = 4;

/** Yields views of `rows` with at most `count` tables each. Damage is left for `visitTableRows` to report. */
export function* dividedTableRows(rows: Uint8Array, count: number): Generator<Uint8Array> {
  const reader = new ByteReader(rows);
  while (reader.remaining > 0 && reader.error === undefined) {
    const from = reader.offset;
    for (let left = count; left > 0 && reader.remaining > 0; left--) {
      reader.skip(reader.varint());
      for (let number = 0; number < ROW_NUMBERS; number++) reader.varint();
    }
    yield rows.subarray(from, reader.error === undefined ? reader.offset : rows.length);
  }
}
