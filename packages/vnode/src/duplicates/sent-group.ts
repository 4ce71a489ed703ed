import {
  assert,
  cellAt,
  writeCells,
  type Cell,
  type Column,
  type Schema,
  type SubmitGroup,
  type SubmitWriter,
} from '@tdnode/common';
import { WrittenRows, type FoundRows, type Store, type WantedValues } from '@tdnode/tsdb';
import { storedColumnsOf, type MetaSchema } from '../meta/meta.ts';

/** One group of a submit, whose rows can be looked up in the store and written anew. */
export class SentGroup {
  /**
   * `allColumns` are the stored columns after the timestamp, including dropped ones that can be
   * restored. `namedColumns` are those among them that the group has.
   */
  readonly allColumns: readonly Column[];
  readonly namedColumns: readonly Column[];
  readonly #group: SubmitGroup;
  readonly #tids: Uint32Array;
  readonly #schema: Schema;
  #written: WrittenRows | undefined;

  constructor(group: SubmitGroup, tids: Uint32Array, entry: MetaSchema) {
    this.#group = group;
    this.#tids = tids;
    this.#schema = entry.schema;
    const named = new Set(group.columns.map(({ colId }) => colId));
    this.allColumns = storedColumnsOf(entry).slice(1);
    this.namedColumns = this.allColumns.filter(({ colId }) => named.has(colId));
  }

  /** For each row, the stored row of its table and timestamp. Throws if the store cannot be read. */
  findIn(store: Store, wanted: WantedValues): FoundRows {
    const { ts, rowFrom, rows } = this.#group;
    const stored = new Array<FoundRows[number]>(rows).fill(undefined); // oxlint-disable-line unicorn/no-new-array
    this.#tids.forEach((tid, segment) => {
      const from = rowFrom[segment]!;
      if (ts[from]! > store.newest.of(tid)) return;
      const found = store.rowsAt(tid, ts.subarray(from, rowFrom[segment + 1]), wanted);
      for (let i = 0; i < found.length; i++) stored[from + i] = found[i];
    });
    return stored;
  }

  /** The column's value in each row, or undefined if the group omits it. */
  valuesOf(column: Column): readonly Cell[] | undefined {
    if (!this.namedColumns.includes(column)) return undefined;
    if (this.#written === undefined) {
      this.#written = new WrittenRows();
      this.#written.add(this.#group);
      assert(this.#written.uids.length === this.#tids.length, 'a group has each table once');
    }
    const cursor = this.#written.cursor({ colIds: [column.colId], types: [column.type] });
    const values: Cell[] = [];
    for (let table = 0; table < this.#tids.length; table++) {
      cursor.open(table);
      for (let block = cursor.next(); block !== undefined; block = cursor.next()) {
        const vector = block.column(0);
        for (let row = 0; row < block.rows; row++) values.push(cellAt(vector, row));
      }
    }
    return values;
  }

  /** Appends some of the rows, in ascending order, as they were sent. */
  copy(writer: SubmitWriter, rows: readonly number[]): void {
    this.write(writer, rows, this.namedColumns, (column) => {
      const values = this.valuesOf(column)!;
      return rows.map((row) => values[row]!);
    });
  }

  /** Appends a group with the tables and timestamps of some rows, and with other values. */
  write(
    writer: SubmitWriter,
    rows: readonly number[],
    columns: readonly Column[],
    cellsOf: (column: Column, index: number) => readonly Cell[],
  ): void {
    if (rows.length === 0) return;
    const { schemaUid, ts } = this.#group;
    const runs = this.#runsOf(rows);
    const { version } = this.#schema;
    writer.beginGroup(schemaUid, version, columns.length + 1, runs, 0, runs.uids.length);
    writer.times(this.#schema.columns[0]!, ts, Uint32Array.from(rows));
    columns.forEach((column, index) => writeCells(writer, column, cellsOf(column, index)));
  }

  #runsOf(rows: readonly number[]): { uids: number[]; rowFrom: number[] } {
    const group = this.#group;
    const uids: number[] = [];
    const rowFrom = [0];
    let segment = 0;
    rows.forEach((row, position) => {
      while (row >= group.rowFrom[segment + 1]!) segment++;
      if (uids.at(-1) !== group.uids[segment]) uids.push(group.uids[segment]!);
      rowFrom[uids.length] = position + 1;
    });
    return { uids, rowFrom };
  }
}
