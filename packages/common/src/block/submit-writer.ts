/**
 * The encoder of submit payloads (docs/internals/formats/submit.md), shared by all write paths.
 * Small columns are copied by loops, which for a few rows is much faster than `set(subarray())`.
 */
import { copyBytes } from '../bytes/copy-bytes.ts';
import type { Column } from '../types/schema.ts';
import { SqlType, sqlTypes, typeWidth } from '../types/sql-type.ts';
import {
  ColumnForm,
  SUBMIT_DIRECTORY_ENTRY_BYTES,
  SUBMIT_GROUP_HEADER_BYTES,
  sharedSchemasBytes,
  submitPrefixBytes,
} from './submit.ts';
import type { SubmitRule } from './duplicate-rule.ts';
import { markSubmit } from './submit-mark.ts';

/**
 * The table of each run (a range of consecutive output rows): table `uids[i]` has the positions
 * `[rowFrom[i], rowFrom[i + 1])`.
 */
export interface TableRuns {
  readonly uids: ArrayLike<number>;
  readonly rowFrom: ArrayLike<number>;
}

/**
 * For each output position, the index of its row in the source arrays. Undefined means that
 * position i is source row i.
 */
export type SourceOrder = Uint32Array | undefined;

/** The fields that identify a column in a payload. */
export type ColumnId = Pick<Column, 'colId' | 'type'>;

/** Up to this many elements, a loop copies faster than `set`. */
const SMALL_COPY = 48;
const INITIAL_BYTES = 4096;

const MARKS: Readonly<Record<SubmitRule, Uint8Array>> = {
  ignore: markSubmit(new Uint8Array(0), { rule: 'ignore' }),
  overwrite: markSubmit(new Uint8Array(0), { rule: 'overwrite' }),
  complete: markSubmit(new Uint8Array(0), { rule: 'complete' }),
};

/**
 * Appends groups (rows that share a schema and a set of columns; see submit.ts) to one reused
 * buffer. To write a group, call `beginGroup`, then one column method per column, `times` first.
 * Each column method except `encoded` copies the group's rows from its source arrays, as `order`
 * maps them.
 */
export class SubmitWriter {
  #u8 = new Uint8Array(INITIAL_BYTES);
  #u32 = new Uint32Array(this.#u8.buffer);
  #i32 = new Int32Array(this.#u8.buffer);
  #f64 = new Float64Array(this.#u8.buffer);
  #end = 0;
  /**
   * Byte offsets of the open group, and of the next entry in its column directory (the list of each
   * column's id, type, encoding and location).
   */
  #group = 0;
  #entry = 0;
  /** The open group's first position in the `TableRuns`, and its number of rows. */
  #from = 0;
  #rows = 0;

  /** The byte offset of the end of the output, that is, the bytes written since `clear`. */
  get position(): number {
    return this.#end;
  }

  /**
   * Empties the writer, and releases its buffer if the buffer is larger than `keptBytes`. The next
   * group may overwrite the bytes of views that `view` returned earlier.
   */
  clear(keptBytes: number): void {
    this.#end = 0;
    if (this.#u8.length > keptBytes) this.#allocate(INITIAL_BYTES);
  }

  /** Returns a view of the bytes written since byte offset `from`. */
  view(from = 0): Uint8Array<ArrayBuffer> {
    return new Uint8Array(this.#u8.buffer, from, this.#end - from);
  }

  /** Begins a payload with a mark that has this rule. */
  mark(rule: SubmitRule): void {
    const mark = MARKS[rule];
    const at = this.#reserve(mark.length);
    this.#u8.set(mark, at);
    this.#end += mark.length;
  }

  /** Opens a group of `columns` columns for the runs `[first, end)` of the given `TableRuns`. */
  beginGroup(
    schemaUid: number,
    schemaVersion: number,
    columns: number,
    { uids, rowFrom }: TableRuns,
    first: number,
    end: number,
  ): void {
    const tables = end - first;
    const prefix = submitPrefixBytes(tables, columns);
    const start = this.#reserve(prefix);
    const from = rowFrom[first]!;
    const words = this.#u32;
    this.#group = start;
    this.#from = from;
    this.#rows = rowFrom[end]! - from;
    words[(start >> 2) + 1] = this.#rows;
    words[(start >> 2) + 2] = tables;
    words[(start >> 2) + 3] = columns | (schemaVersion << 16);
    this.#f64[(start >> 3) + 2] = schemaUid;
    let at = start + SUBMIT_GROUP_HEADER_BYTES;
    for (let i = 0; i < tables; i++) this.#f64[(at >> 3) + i] = uids[first + i]!;
    at += tables * 8;
    for (let i = 0; i <= tables; i++) words[(at >> 2) + i] = rowFrom[first + i]! - from;
    if ((tables & 1) === 0) words[(at >> 2) + tables + 1] = 0;
    this.#entry = at + pad8((tables + 1) * 4);
    this.#end = start + prefix;
    words[(this.#end >> 2) - 1] = 0;
  }

  /**
   * Appends the primary timestamp column and records the group's time range. `times` has one double
   * per row, in the representation of time/stored-time.ts.
   */
  times(column: ColumnId, times: Float64Array, order: SourceOrder): void {
    const rows = this.#rows;
    const from = this.#from;
    const at = this.#reserve(rows * 8) >> 3;
    const into = this.#f64;
    let min = Infinity;
    let max = -Infinity;
    for (let i = 0; i < rows; i++) {
      const time = times[order === undefined ? from + i : order[from + i]!]!;
      into[at + i] = time;
      if (time < min) min = time;
      if (time > max) max = time;
    }
    into[(this.#group >> 3) + 3] = min;
    into[(this.#group >> 3) + 4] = max;
    this.#endColumn(column, ColumnForm.WIDE_AS_DOUBLE, rows * 8);
  }

  /**
   * Appends a fixed-width column whose values are already encoded as `form` says. `bytes` and
   * `words` must be views of the same memory.
   */
  fixed(
    column: ColumnId,
    form: ColumnForm,
    bytes: Uint8Array,
    words: Int32Array,
    order: SourceOrder,
  ): void {
    const rows = this.#rows;
    const from = this.#from;
    const width = typeWidth(column.type);
    const at = this.#reserve(rows * width);
    if (order === undefined) {
      if (width < 4) copyBytes(bytes, from * width, rows * width, this.#u8, at);
      else copyWords(this.#i32, at >> 2, words, (from * width) >> 2, (rows * width) >> 2);
    } else if (width < 4)
      gatherBytes(this.#u8, at, bytes, order.subarray(from, from + rows), width);
    else gatherWords(this.#i32, at >> 2, words, order.subarray(from, from + rows), width >> 2);
    this.#endColumn(column, form, rows * width);
  }

  /**
   * Appends a fixed-width column from doubles within its type's range (±2⁵³ for 64-bit integers).
   * NaN is NULL.
   */
  numbers(column: ColumnId, values: Float64Array, order: Uint32Array): void {
    const rows = this.#rows;
    const from = this.#from;
    const { type } = column;
    const { width, nullNumber } = sqlTypes[type];
    if (width === 8) return this.doubles(column, values, order);
    const into = this.#narrowView(type, this.#reserve(rows * width));
    for (let i = 0; i < rows; i++) {
      const value = values[order[from + i]!]!;
      // At its own width, this value would be read as NULL.
      if (value === nullNumber) return this.doubles(column, values, order);
      into[i] = value === value ? value : nullNumber;
    }
    this.#endColumn(column, ColumnForm.NATIVE, rows * width);
  }

  /** Appends a column of DOUBLE or of an integer type with 8 bytes for each value. NaN is NULL. */
  doubles(column: ColumnId, values: Float64Array, order: SourceOrder): void {
    const rows = this.#rows;
    const from = this.#from;
    const at = this.#reserve(rows * 8) >> 3;
    const into = this.#f64;
    if (order === undefined) into.set(values.subarray(from, from + rows), at);
    else for (let i = 0; i < rows; i++) into[at + i] = values[order[from + i]!]!;
    const isNative = column.type === SqlType.DOUBLE;
    this.#endColumn(column, isNative ? ColumnForm.NATIVE : ColumnForm.WIDE_AS_DOUBLE, rows * 8);
  }

  /**
   * Appends a string column. Source row i is `text[offsets[i], offsets[i + 1])`, or NULL if bit i
   * of `nulls` is set. `offsets[0]` must be 0.
   */
  strings(
    column: ColumnId,
    offsets: Uint32Array,
    nulls: Uint8Array,
    text: Uint8Array,
    order: SourceOrder,
  ): void {
    const rows = this.#rows;
    const from = this.#from;
    const headBytes = (rows + 1) * 4 + ((rows + 7) >> 3);
    const textBytes = this.#textBytes(offsets, order);
    const at = this.#reserve(headBytes + textBytes);
    const bytes = this.#u8;
    const words = this.#u32;
    const nullsAt = at + (rows + 1) * 4;
    const textAt = at + headBytes;
    if (order === undefined && from === 0) {
      for (let i = 0; i < rows; i++) words[(at >> 2) + i] = offsets[i]!;
      copyBytes(nulls, 0, textAt - nullsAt, bytes, nullsAt);
      copyBytes(text, 0, textBytes, bytes, textAt);
    } else {
      bytes.fill(0, nullsAt, textAt);
      for (let i = 0, end = 0; i < rows; i++) {
        const row = order === undefined ? from + i : order[from + i]!;
        const length = offsets[row + 1]! - offsets[row]!;
        if ((nulls[row >> 3]! >> (row & 7)) & 1) bytes[nullsAt + (i >> 3)]! |= 1 << (i & 7);
        words[(at >> 2) + i] = end;
        copyBytes(text, offsets[row]!, length, bytes, textAt + end);
        end += length;
      }
    }
    words[(at >> 2) + rows] = textBytes;
    this.#endColumn(column, ColumnForm.NATIVE, headBytes + textBytes);
  }

  /** Appends an already encoded column, given in pieces. */
  encoded(column: ColumnId, form: ColumnForm, pieces: readonly Uint8Array[]): void {
    const length = pieces.reduce((sum, piece) => sum + piece.length, 0);
    let at = this.#reserve(length);
    for (const piece of pieces) {
      this.#u8.set(piece, at);
      at += piece.length;
    }
    this.#endColumn(column, form, length);
  }

  /**
   * Makes the open group a shared one, after its last column. Supertable i has the runs from
   * `segmentFrom[i]` on, counted within the group, and one more entry gives their number.
   */
  share(schemaUids: readonly number[], segmentFrom: readonly number[]): void {
    const count = schemaUids.length;
    const at = this.#reserve(sharedSchemasBytes(count));
    this.#end += sharedSchemasBytes(count);
    this.#u32[(this.#end >> 2) - 1] = 0;
    this.#f64.set(schemaUids, at >> 3);
    this.#u32.set(segmentFrom, (at >> 2) + count * 2);
    this.#f64[(this.#group >> 3) + 2] = -count;
    this.#u32[this.#group >> 2] = this.#end - this.#group;
  }

  #textBytes(offsets: Uint32Array, order: SourceOrder): number {
    const to = this.#from + this.#rows;
    if (order === undefined) return offsets[to]! - offsets[this.#from]!;
    let bytes = 0;
    for (let i = this.#from; i < to; i++) bytes += offsets[order[i]! + 1]! - offsets[order[i]!]!;
    return bytes;
  }

  /**
   * Returns a view at byte `at` for the open group's values of a type narrower than 8 bytes.
   * Integer arrays store values modulo their range, so the unsigned array of a width also stores
   * the signed type correctly.
   */
  #narrowView(type: SqlType, at: number): Float32Array | Uint32Array | Uint16Array | Uint8Array {
    const { buffer } = this.#u8;
    if (type === SqlType.FLOAT) return new Float32Array(buffer, at, this.#rows);
    const width = typeWidth(type);
    if (width === 4) return new Uint32Array(buffer, at, this.#rows);
    if (width === 2) return new Uint16Array(buffer, at, this.#rows);
    return new Uint8Array(buffer, at, this.#rows);
  }

  #endColumn({ colId, type }: ColumnId, form: ColumnForm, length: number): void {
    const words = this.#u32;
    const at = this.#end;
    const entry = this.#entry >> 2;
    words[entry] = colId | (type << 16) | (form << 24);
    words[entry + 1] = at - this.#group;
    words[entry + 2] = length;
    this.#entry += SUBMIT_DIRECTORY_ENTRY_BYTES;
    const end = at + pad8(length);
    for (let i = at + length; i < end; i++) this.#u8[i] = 0;
    this.#end = end;
    words[this.#group >> 2] = end - this.#group;
  }

  /** Ensures capacity for `bytes` more, plus padding, and returns their offset. */
  #reserve(bytes: number): number {
    const needed = this.#end + pad8(bytes);
    if (needed > this.#u8.length) {
      const before = this.#u8;
      this.#allocate(pad8(Math.max(needed, before.length * 1.5)));
      this.#u8.set(before.subarray(0, this.#end));
    }
    return this.#end;
  }

  #allocate(bytes: number): void {
    const buffer = new ArrayBuffer(bytes);
    this.#u8 = new Uint8Array(buffer);
    this.#u32 = new Uint32Array(buffer);
    this.#i32 = new Int32Array(buffer);
    this.#f64 = new Float64Array(buffer);
  }
}

/**
 * A group whose columns are already encoded. Tests and the simulation build payloads from these.
 */
export interface SubmitGroupSource {
  readonly schemaUid: number;
  readonly schemaVersion: number;
  readonly rows: number;
  /** The table and the number of rows of each run (see `TableRuns`), in row order. */
  readonly uids: ArrayLike<number>;
  readonly rowCounts: ArrayLike<number>;
  /** The number of runs; unrelated to the segment files of tsdb. */
  readonly segments: number;
  /** The timestamp column comes first. */
  readonly columns: readonly SubmitColumnSource[];
}

/** One column of a `SubmitGroupSource`. */
export interface SubmitColumnSource extends ColumnId {
  readonly form: ColumnForm;
  /**
   * The encoded column, in pieces that are concatenated. For strings: the offsets, the NULL bitmap
   * and the bytes.
   */
  readonly data: readonly Uint8Array[];
}

/** Encodes groups as a payload in a new buffer. */
export function encodeSubmit(...groups: readonly SubmitGroupSource[]): Uint8Array<ArrayBuffer> {
  const writer = new SubmitWriter();
  for (const { schemaUid, schemaVersion, rows, uids, rowCounts, segments, columns } of groups) {
    const rowFrom = [0];
    for (let i = 0; i < segments; i++) rowFrom.push(rowFrom[i]! + rowCounts[i]!);
    writer.beginGroup(schemaUid, schemaVersion, columns.length, { uids, rowFrom }, 0, segments);
    const [time, ...others] = columns;
    const times = new Float64Array(rows);
    new Uint8Array(times.buffer).set(Buffer.concat(time!.data));
    writer.times(time!, times, undefined);
    for (const column of others) writer.encoded(column, column.form, column.data);
  }
  return writer.view().slice();
}

const pad8 = (n: number): number => (n + 7) & ~7;

// Values are copied by width, not by type: one polymorphic loop over eight array types is ten times
// slower.

function copyWords(
  into: Int32Array,
  at: number,
  from: Int32Array,
  start: number,
  count: number,
): void {
  if (count > SMALL_COPY) into.set(from.subarray(start, start + count), at);
  else for (let i = 0; i < count; i++) into[at + i] = from[start + i]!;
}

function gatherBytes(
  into: Uint8Array,
  at: number,
  from: Uint8Array,
  order: Uint32Array,
  width: number,
): void {
  for (let row = 0, to = at; row < order.length; row++)
    for (let i = order[row]! * width, end = i + width; i < end; i++) into[to++] = from[i]!;
}

function gatherWords(
  into: Int32Array,
  at: number,
  from: Int32Array,
  order: Uint32Array,
  width: number,
): void {
  for (let row = 0, to = at; row < order.length; row++)
    for (let i = order[row]! * width, end = i + width; i < end; i++) into[to++] = from[i]!;
}
