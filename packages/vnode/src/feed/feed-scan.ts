/**
 * The rows of some WAL records, as a query fragment reads them. Names, tags and column types are
 * the current ones.
 */
import type { TagValue } from '@tdnode/common';
import type { BlockCursor, Scan, ScanSpec, ScanTable } from '@tdnode/query';
import type { WrittenCursor, WrittenRows } from '@tdnode/tsdb';
import type { Meta, MetaSchema } from '../meta/meta.ts';
import { scannedTypes } from '../meta/scanned-types.ts';

class FeedTable implements ScanTable {
  readonly uid: number;
  readonly tid: number;
  /** The table's index in `WrittenRows.uids`. */
  readonly position: number;
  readonly #meta: Meta;

  constructor(meta: Meta, uid: number, tid: number, position: number) {
    this.#meta = meta;
    this.uid = uid;
    this.tid = tid;
    this.position = position;
  }

  get name(): string {
    return this.#meta.name(this.tid);
  }

  nameBytes(): Uint8Array {
    return this.#meta.tables.name(this.tid);
  }

  tag(colId: number): TagValue {
    return this.#meta.tag(this.tid, colId);
  }
}

/**
 * Scans the rows that some WAL records wrote to one supertable or normal table, for a fragment that
 * returns rows in no particular order. Blocks are returned in write order. Purged tables are
 * skipped, and those that fail `isWanted`. Tables that a split has moved to another vgroup are not,
 * because their rows before the split are in no other feed.
 */
export class FeedScan implements Scan {
  readonly #meta: Meta;
  readonly #schema: MetaSchema;
  readonly #rows: WrittenRows;
  readonly #isWanted: (uid: number) => boolean;
  #cursor: WrittenCursor | undefined;

  constructor(
    meta: Meta,
    schema: MetaSchema,
    rows: WrittenRows,
    isWanted: (uid: number) => boolean,
  ) {
    this.#isWanted = isWanted;
    this.#meta = meta;
    this.#schema = schema;
    this.#rows = rows;
  }

  get maxRows(): number {
    return Math.max(1, this.#rows.count);
  }

  table(uid: number): ScanTable | undefined {
    const position = this.#rows.uids.indexOf(uid);
    return position < 0 ? undefined : this.#tableAt(position);
  }

  *childTables(): Generator<ScanTable> {
    for (let position = 0; position < this.#rows.uids.length; position++) {
      const table = this.#tableAt(position);
      if (table !== undefined) yield table;
    }
  }

  childTableCount(): number {
    return [...this.childTables()].length;
  }

  open(table: ScanTable, spec: ScanSpec): BlockCursor {
    this.#cursor ??= this.#rows.cursor({
      colIds: spec.colIds,
      types: scannedTypes(this.#schema, spec),
    });
    this.#cursor.open((table as FeedTable).position);
    return this.#cursor;
  }

  countRows(): undefined {
    return undefined;
  }

  #tableAt(position: number): ScanTable | undefined {
    const uid = this.#rows.uids[position]!;
    const tid = this.#isWanted(uid) ? this.#meta.tables.find(uid) : 0;
    return tid === 0 ? undefined : new FeedTable(this.#meta, uid, tid, position);
  }
}
