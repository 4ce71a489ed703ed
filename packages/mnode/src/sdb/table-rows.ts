/**
 * The encoding of tables in `putTables` records: for each, the name, then uid, vgroup, schema uid
 * and creation time as varints.
 */
import { ByteReader, ByteWriter, CorruptionError } from '@tdnode/common';
import type { NamedTable } from '../pages/table-list.ts';

/** Encodes the tables that `fill` adds. */
export function encodeTableRows(fill: (add: (table: NamedTable) => void) => void): Uint8Array {
  const writer = new ByteWriter(64);
  fill((table) => writeTableRow(writer, table));
  return writer.copy();
}

const rowWriter = new ByteWriter(256);

/** Encodes one table into a shared buffer. The result is valid until the next call. */
export function encodeTableRow(table: NamedTable): Uint8Array {
  rowWriter.reset();
  writeTableRow(rowWriter, table);
  return rowWriter.view();
}

/** Appends one table. */
export function writeTableRow(
  writer: ByteWriter,
  { name, uid, vgId, schemaUid, created }: NamedTable,
): void {
  writer.varint(name.length);
  writer.bytes(name);
  writer.varint(uid);
  writer.varint(vgId);
  writer.varint(schemaUid);
  writer.varint(Math.max(0, Math.floor(created)));
}

/** Calls `visit` with each table, whose name is a view of `rows`. Throws CorruptionError. */
export function visitTableRows(rows: Uint8Array, visit: (table: NamedTable) => void): void {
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
