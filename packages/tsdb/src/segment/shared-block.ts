/**
 * Collects the rows of small tables that have the same columns, one run of rows per table, until
 * there are enough for a block.
 */
import { f64Vector, isNullString, isStringType, SqlType, grown } from '@tdnode/common';
import type { StrVector, Vector } from '@tdnode/common';
import { nullBits } from '../cursor/vectors.ts';
import { copyFloat64 } from '../memtable/widen.ts';
import type { ColumnKind } from './layouts.ts';
import type { ColumnSource, RowSource } from './segment-types.ts';

const EXACT_MAX = 2n ** 53n;

/** The values of one column. Rows that got no value are NULL. */
interface ColumnBuffer {
  /** Copies rows `[from, to)` of a vector to row `at` and after. */
  append(vector: Vector, from: number, to: number, at: number): void;
  /** Returns the first `rows` rows, valid until the next append, and empties the buffer. */
  take(rows: number): Vector;
  /** Whether anything was appended since the last `take`. */
  readonly hasRows: boolean;
}

class NumberBuffer implements ColumnBuffer {
  readonly #isUnsigned: boolean;
  #data = new Float64Array(0);
  #rows = 0;
  /** Integers beyond ±2⁵³, by row. */
  readonly #wide = new Map<number, bigint>();

  constructor(type: SqlType) {
    this.#isUnsigned = type === SqlType.UBIGINT;
  }

  get hasRows(): boolean {
    return this.#rows > 0;
  }

  append(vector: Vector, from: number, to: number, at: number): void {
    const data = this.#extend(at, at + to - from);
    if (vector.kind === 'f64') {
      copyFloat64(vector.data, from, to - from, data, at);
    } else if (vector.kind === 'i64') {
      const missing = nullBits(this.#isUnsigned);
      for (let i = from, row = at; i < to; i++, row++) {
        const value = vector.data[i]!;
        const isExact = value <= EXACT_MAX && value >= (this.#isUnsigned ? 0n : -EXACT_MAX);
        data[row] = isExact ? Number(value) : NaN;
        if (!isExact && value !== missing) this.#wide.set(row, value);
      }
    }
  }

  take(rows: number): Vector {
    const data = this.#extend(rows, rows);
    this.#rows = 0;
    if (this.#wide.size === 0) return f64Vector(data);
    const missing = nullBits(this.#isUnsigned);
    const wide = BigInt64Array.from(data.subarray(0, rows), (value, row) =>
      Number.isNaN(value) ? (this.#wide.get(row) ?? missing) : BigInt(value),
    );
    this.#wide.clear();
    return { kind: 'i64', data: wide, unsigned: this.#isUnsigned, nullCount: -1 };
  }

  /** Grows to `end` rows, and fills those before `at` that have no value with NULL. */
  #extend(at: number, end: number): Float64Array {
    if (this.#data.length < end) this.#data = grown(this.#data, new Float64Array(2 * end));
    if (this.#rows < at) this.#data.fill(NaN, this.#rows, at);
    this.#rows = end;
    return this.#data;
  }
}

class StringBuffer implements ColumnBuffer {
  #offsets = new Uint32Array(1);
  #nulls = new Uint8Array(0);
  #bytes = new Uint8Array(0);
  #rows = 0;

  get hasRows(): boolean {
    return this.#rows > 0;
  }

  append(vector: Vector, from: number, to: number, at: number): void {
    if (vector.kind !== 'str') return;
    this.#extend(at, at + to - from);
    const offsets = this.#offsets;
    const [base, start] = [vector.offsets[from]!, offsets[at]!];
    const end = start + vector.offsets[to]! - base;
    if (this.#bytes.length < end) this.#bytes = grown(this.#bytes, new Uint8Array(2 * end));
    this.#bytes.set(vector.bytes.subarray(base, vector.offsets[to]), start);
    for (let i = from, row = at; i < to; i++, row++) {
      offsets[row + 1] = start + vector.offsets[i + 1]! - base;
      this.#setNull(row, isNullString(vector, i));
    }
  }

  take(rows: number): StrVector {
    this.#extend(rows, rows);
    this.#rows = 0;
    const [offsets, bytes, nulls] = [this.#offsets, this.#bytes, this.#nulls];
    return { kind: 'str', offsets, bytes, nulls, nullCount: -1 };
  }

  #extend(at: number, end: number): void {
    if (this.#offsets.length <= end) {
      this.#offsets = grown(this.#offsets, new Uint32Array(2 * end + 1));
      this.#nulls = grown(this.#nulls, new Uint8Array((2 * end + 7) >> 3));
    }
    for (let row = this.#rows; row < at; row++) {
      this.#offsets[row + 1] = this.#offsets[row]!;
      this.#setNull(row, true);
    }
    this.#rows = end;
  }

  #setNull(row: number, isNull: boolean): void {
    if ((row & 7) === 0) this.#nulls[row >> 3] = 0;
    if (isNull) this.#nulls[row >> 3]! |= 1 << (row & 7);
  }
}

/** The rows of a block that is ready to be encoded. */
export interface CollectedRows {
  readonly schemaVersion: number;
  readonly rows: number;
  readonly ts: Float64Array;
  /** Only the columns that some run had. */
  readonly columns: readonly ColumnSource[];
}

/** A shared block under construction. It is reused for the next block. */
export class SharedBlock {
  /** Its number in the index page; meaningless while it is empty. */
  number = 0;
  rows = 0;
  /** Bytes of the values, roughly. */
  bytes = 0;
  /** The tids of its runs, and their row counts. */
  readonly tids: number[] = [];
  readonly lengths: number[] = [];
  readonly #kinds: readonly ColumnKind[];
  readonly #buffers: (ColumnBuffer | undefined)[];
  #ts = new Float64Array(0);
  #schemaVersion = 0;
  /** The source of the last rows while they are not copied yet, and their range in it. */
  #pending: RowSource | undefined;
  #pendingFrom = 0;
  #pendingTo = 0;

  constructor(kinds: readonly ColumnKind[]) {
    this.#kinds = kinds;
    this.#buffers = kinds.map(() => undefined);
  }

  /**
   * Adds rows `[from, to)` of a source, as a new run unless they continue the last table. Copying
   * is deferred, so that the adjacent rows of many tables are copied at once. The source must
   * therefore not change before `copyPending`.
   */
  append(tid: number, source: RowSource, from: number, to: number): void {
    if (source !== this.#pending || from !== this.#pendingTo) {
      this.copyPending();
      this.#pending = source;
      this.#pendingFrom = from;
    }
    this.#pendingTo = to;
    const at = this.rows;
    this.rows += to - from;
    for (const vector of source.vectors) {
      if (vector === undefined) continue;
      this.bytes += 8 * (to - from);
      if (vector.kind === 'str') this.bytes += vector.offsets[to]! - vector.offsets[from]!;
    }
    this.#schemaVersion = Math.max(this.#schemaVersion, source.schemaVersion);
    if (at > 0 && this.tids[this.tids.length - 1] === tid)
      this.lengths[this.lengths.length - 1]! += to - from;
    else {
      this.tids.push(tid);
      this.lengths.push(to - from);
    }
  }

  copyPending(): void {
    if (this.#pending === undefined) return;
    const { ts, vectors } = this.#pending;
    const from = this.#pendingFrom;
    const to = this.#pendingTo;
    const at = this.rows - (to - from);
    this.#pending = undefined;
    if (this.#ts.length < this.rows) this.#ts = grown(this.#ts, new Float64Array(2 * this.rows));
    copyFloat64(ts, from, to - from, this.#ts, at);
    for (let i = 0; i < vectors.length; i++) {
      const vector = vectors[i];
      if (vector === undefined) continue;
      (this.#buffers[i] ??= bufferOf(this.#kinds[i]!.type)).append(vector, from, to, at);
    }
  }

  /** Returns the rows, which are valid until the next append, and empties the block. */
  take(): CollectedRows {
    this.copyPending();
    const { rows } = this;
    const columns = this.#kinds.flatMap(({ colId, type }, i) => {
      const buffer = this.#buffers[i];
      return buffer?.hasRows === true ? [{ colId, type, vector: buffer.take(rows) }] : [];
    });
    const schemaVersion = this.#schemaVersion;
    this.rows = this.bytes = this.#schemaVersion = this.tids.length = this.lengths.length = 0;
    return { schemaVersion, rows, ts: this.#ts, columns };
  }
}

function bufferOf(type: SqlType): ColumnBuffer {
  return isStringType(type) ? new StringBuffer() : new NumberBuffer(type);
}
