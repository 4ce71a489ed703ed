import {
  OmittedValues,
  cutTimeReason,
  duplicateRuleOf,
  grown,
  invalidOperation,
  isStringType,
  mergedOrder,
  orderByTime,
  updateWithin,
  type DuplicateOptions,
  type DuplicateRule,
  type EarlierRows,
  type OrderedRows,
  type SubmitWriter,
} from '@tdnode/common';
import type { TableSchema } from './catalog.ts';
import { ColumnBuffer } from './column-buffer.ts';

/** The columns of a group, in the order of the values in the statement. */
export interface Layout {
  /** A small dense id, one per schema and column list. */
  readonly id: number;
  readonly schema: TableSchema;
  /** Their indexes in the schema. */
  readonly bound: readonly number[];
}

/**
 * The most cells in a group that has unlisted columns. Their NULLs take no text, so the statement's
 * length does not bound them.
 */
const MAX_UNBOUND_CELLS = 1 << 24;

/**
 * The rows of one statement that form one group of a submit payload: one vgroup, one schema and one
 * column list.
 *
 * Rows are appended as they are read, in segments of one table each. `normalize` puts them in
 * payload order: each table once, with strictly ascending times. Of rows with equal times it keeps
 * the first, the last, or each column's last non-NULL value, according to `update`. Rows that are
 * already in order, the normal case, are not touched.
 */
export class RowGroup {
  readonly layout: Layout;
  readonly vgId: number;
  /** The time column first. */
  readonly columns: readonly ColumnBuffer[];
  /** The columns in the order of the values in the statement. */
  targets: readonly ColumnBuffer[];
  /** Columns that get NULL in each row. */
  unbound: readonly ColumnBuffer[] = [];
  readonly time: ColumnBuffer;
  /** The number of the statement whose rows it holds. */
  statement = 0;
  rows = 0;
  capacity = 0;
  segments = 0;
  uids = new Float64Array(8);
  rowFrom = new Uint32Array(9);
  /** The rows in payload order; undefined if that is their arrival order. */
  order: Uint32Array | undefined;
  /** Set by `normalize`. */
  rule: DuplicateRule | undefined;
  /** The values of `unbound` columns, if a rule may need them. */
  #omitted: OmittedValues | undefined;
  /** The first row of the clause that is being read. */
  #clauseFrom = 0;
  #countedBytes = 0;
  #earlier: EarlierRows | undefined;
  /** By row: the nanoseconds that were cut from its time. Undefined if none were, and may end early. */
  #cuts: Int32Array | undefined;
  /** A segment is out of order, or a table has several segments. */
  #needsSort = false;
  /** The next row whose time must be compared with its predecessor's. */
  #unchecked = 0;

  constructor(layout: Layout, vgId: number) {
    this.layout = layout;
    this.vgId = vgId;
    const { schema, precision } = layout.schema;
    const buffer = (index: number): ColumnBuffer =>
      new ColumnBuffer(schema.columns[index]!, index === 0, precision);
    this.targets = layout.bound.map(buffer);
    this.time = this.targets[layout.bound.indexOf(0)]!;
    this.columns = [this.time, ...this.targets.filter((column) => column !== this.time)];
    this.grow(64);
  }

  get byteSize(): number {
    let size = this.uids.byteLength + this.rowFrom.byteLength;
    for (const column of this.columns) size += column.byteSize;
    return size;
  }

  /** Returns how many bytes the group has grown since the last call. */
  takeGrowth(): number {
    const before = this.#countedBytes;
    this.#countedBytes = this.byteSize;
    return this.#countedBytes - before;
  }

  /** Discards the rows of an earlier statement. */
  begin(statement: number): void {
    this.statement = statement;
    this.rows = 0;
    this.segments = 0;
    this.order = undefined;
    this.#earlier = undefined;
    this.#cuts = undefined;
    this.#omitted = undefined;
    this.#needsSort = false;
    for (const column of this.columns) column.reset();
    if (this.unbound.length > 0) this.bind(this.layout.bound);
  }

  /** In a group of all columns, directs the following values to these columns only. */
  bind(bound: readonly number[]): void {
    this.targets = bound.map((index) => this.columns[index]!);
    this.unbound = this.columns.filter((column) => !this.targets.includes(column));
  }

  grow(capacity: number): void {
    if (this.unbound.length > 0 && capacity * this.columns.length > MAX_UNBOUND_CELLS) {
      throw invalidOperation('too many rows of one table with several lists of columns');
    }
    this.capacity = capacity;
    for (const column of this.columns) column.reserve(capacity);
  }

  /** Begins a segment, or continues the last one if it is for the same table. */
  openSegment(uid: number): void {
    const last = this.segments - 1;
    this.#clauseFrom = this.rows;
    this.#unchecked = this.rows;
    if (last >= 0 && this.uids[last] === uid) return;
    this.#unchecked++;
    if (this.segments === this.uids.length) {
      const uids = new Float64Array(this.segments * 2);
      uids.set(this.uids);
      this.uids = uids;
      const rowFrom = new Uint32Array(this.segments * 2 + 1);
      rowFrom.set(this.rowFrom);
      this.rowFrom = rowFrom;
    }
    this.uids[this.segments] = uid;
    this.rowFrom[this.segments] = this.rows;
    this.segments++;
  }

  /** Ends a segment, and checks whether its times ascend. */
  closeSegment(): void {
    const { rows } = this;
    this.rowFrom[this.segments] = rows;
    if (this.unbound.length > 0) this.#recordOmitted();
    if (this.#needsSort) return;
    const times = this.time.f64;
    for (let row = this.#unchecked; row < rows; row++) {
      if (!(times[row]! > times[row - 1]!)) {
        this.#needsSort = true;
        return;
      }
    }
  }

  #recordOmitted(): void {
    this.#omitted ??= new OmittedValues();
    for (const { column } of this.unbound)
      this.#omitted.add(column.colId, this.#clauseFrom, this.rows);
  }

  /** Records that a table has appeared earlier in the statement. */
  noteRepeat(): void {
    this.#needsSort = true;
  }

  /** Records that the time of the row that is being read was finer than the precision. */
  noteCut(nanoseconds: number): void {
    this.#cuts ??= new Int32Array(this.capacity);
    if (this.rows >= this.#cuts.length)
      this.#cuts = grown(this.#cuts, new Int32Array(this.capacity));
    this.#cuts[this.rows] = nanoseconds;
  }

  /**
   * Puts the rows in payload order. Throws TaosError if rows meet only because their times were cut,
   * unless the statement says which of them to keep.
   */
  normalize(options: DuplicateOptions): void {
    this.rule = duplicateRuleOf(options, this.layout.schema.update);
    for (const column of this.columns) column.finish(this.rows);
    if (this.rule !== 'overwrite') this.#omitted = undefined;
    if (this.#needsSort || this.#omitted !== undefined) this.#sort(options);
  }

  /** Appends the rows to a payload. Call `normalize` first. */
  write(writer: SubmitWriter): void {
    if (this.#omitted === undefined)
      return this.#writeGroup(writer, this, this.segments, this.columns);
    const all = { uids: this.uids, rowFrom: this.rowFrom, order: this.order! };
    for (const part of this.#omitted.divide(all, 0, this.segments, this.#earlier)) {
      const named = this.columns.filter(({ column }) => !part.omittedColIds.includes(column.colId));
      this.#writeGroup(writer, part, part.uids.length, named);
    }
  }

  #writeGroup(
    writer: SubmitWriter,
    runs: OrderedRows | RowGroup,
    tables: number,
    columns: readonly ColumnBuffer[],
  ): void {
    const { order } = runs;
    const { schemaUid, schema } = this.layout.schema;
    writer.beginGroup(schemaUid, schema.version, columns.length, runs, 0, tables);
    writer.times(this.time.column, this.time.f64, order);
    for (let i = 1; i < columns.length; i++) {
      const values = columns[i]!;
      const { column } = values;
      const gaps = this.#omitted?.columnOf(column.colId) ?? values;
      const rows =
        this.#earlier === undefined
          ? order
          : mergedOrder(order!, 0, runs.rowFrom[tables]!, this.#earlier, gaps);
      if (isStringType(column.type))
        writer.strings(column, values.u32, values.nulls, values.text, rows);
      else if (values.doubles !== undefined) writer.doubles(column, values.doubles, rows);
      else writer.fixed(column, values.form, values.bytes, values.words, rows);
    }
  }

  #sort({ rule }: DuplicateOptions): void {
    const order = this.#mergeSegments();
    if (this.#cuts !== undefined && rule === undefined) this.#refuseCutTimes(order, this.#cuts);
    const update = updateWithin(this.rule, this.layout.schema.update, this.#omitted !== undefined);
    this.#earlier = orderByTime(order, this.rowFrom, this.segments, this.time.f64, update);
    this.rows = this.rowFrom[this.segments]!;
    this.order = order;
  }

  #refuseCutTimes(order: Uint32Array, cuts: Int32Array): void {
    const times = this.time.f64;
    for (let segment = 0; segment < this.segments; segment++) {
      const rows = order.subarray(this.rowFrom[segment], this.rowFrom[segment + 1]);
      rows.sort((a, b) => times[a]! - times[b]! || a - b);
      for (let at = 1; at < rows.length; at++) {
        const earlier = rows[at - 1]!;
        const row = rows[at]!;
        if (times[row] !== times[earlier] || (cuts[row] ?? 0) === (cuts[earlier] ?? 0)) continue;
        const reason = cutTimeReason(this.layout.schema.precision);
        throw invalidOperation(
          'rows would become one',
          `the row at ${times[row]}: ${reason}; insert or replace keeps the last of them`,
        );
      }
    }
  }

  /** Merges each table's segments into one, and returns the rows in that order. */
  #mergeSegments(): Uint32Array {
    const segmentsByUid = new Map<number, number[]>();
    for (let segment = 0; segment < this.segments; segment++) {
      const segments = segmentsByUid.get(this.uids[segment]!);
      if (segments === undefined) segmentsByUid.set(this.uids[segment]!, [segment]);
      else segments.push(segment);
    }
    const before = this.rowFrom.slice(0, this.segments + 1);
    const order = new Uint32Array(this.rows);
    let at = 0;
    this.segments = 0;
    for (const [uid, segments] of segmentsByUid) {
      this.uids[this.segments] = uid;
      this.rowFrom[this.segments++] = at;
      for (const segment of segments)
        for (let row = before[segment]!; row < before[segment + 1]!; row++) order[at++] = row;
    }
    this.rowFrom[this.segments] = at;
    return order;
  }
}
