/** The rows of one request, as typed columns. */
import type { SqlType, Vector } from '@tdnode/common';
import { newColumnValues, type ColumnValues } from './column-values.ts';
import type { Destination } from './destinations.ts';
import type { Row } from './row-converter.ts';

/** Some tables of a batch, and their rows: table by table, each in the order of the file. */
export interface BatchPart {
  readonly tables: readonly { readonly destination: Destination; readonly rows: number }[];
  readonly rows: Int32Array;
}

/** The most that the server takes in one request. */
const MAX_TABLES = 10_000;
/** What a table takes in a request, beside its name and tags. */
const TABLE_BYTES = 16;
/** The least that a value takes. */
const VALUE_BYTES = 8;

/** Collects rows up to about a number of bytes. Rows are numbered as they arrive. */
export class RowBatch {
  rows = 0;
  /** Once the batch is written, so are all rows up to this line. */
  doneLine = 0;
  readonly lines: Float64Array;
  /** 1 for a row with the table and time of an earlier one. */
  readonly repeats: Uint8Array;
  readonly #maxBytes: number;
  /** The timestamp comes first. */
  readonly #columns: readonly ColumnValues[];
  /** By column: 1 for each row that has no field for it. Undefined while there is none. */
  readonly #absent: (Uint8Array | undefined)[];
  readonly #tables: { readonly destination: Destination; rows: number }[] = [];
  readonly #tableIndexes = new Map<Destination, number>();
  readonly #tableOfRow: Int32Array;
  #bytes = 0;

  /** `types`: those of the timestamp and of the values of a row. */
  constructor(types: readonly SqlType[], maxBytes: number) {
    const capacity = Math.ceil(maxBytes / (VALUE_BYTES * types.length));
    this.#maxBytes = maxBytes;
    this.#columns = types.map((type) => newColumnValues(type, capacity));
    this.#absent = types.map(() => undefined);
    this.#tableOfRow = new Int32Array(capacity);
    this.lines = new Float64Array(capacity);
    this.repeats = new Uint8Array(capacity);
  }

  /** Whether it takes no further row. */
  get isFull(): boolean {
    return this.#bytes >= this.#maxBytes || this.#tables.length === MAX_TABLES;
  }

  add({ destination, time, values, line, doneLine, isRepeat }: Row): void {
    const row = this.rows++;
    const table = this.#tableIndexes.get(destination) ?? this.#addTable(destination);
    this.#tables[table]!.rows++;
    this.#tableOfRow[row] = table;
    this.lines[row] = line;
    this.repeats[row] = isRepeat ? 1 : 0;
    this.doneLine = doneLine;
    this.#bytes += this.#columns[0]!.set(row, time);
    for (let i = 0; i < values.length; i++) {
      const value = values[i];
      if (value === undefined) (this.#absent[i + 1] ??= new Uint8Array(this.lines.length))[row] = 1;
      this.#bytes += this.#columns[i + 1]!.set(row, value ?? null);
    }
  }

  /** All tables and rows. */
  whole(): BatchPart {
    const next = new Int32Array(this.#tables.length);
    for (let table = 1; table < next.length; table++)
      next[table] = next[table - 1]! + this.#tables[table - 1]!.rows;
    const rows = new Int32Array(this.rows);
    for (let row = 0; row < this.rows; row++) rows[next[this.#tableOfRow[row]!]!++] = row;
    return { tables: this.#tables, rows };
  }

  /** The values of a column, in which absent ones are NULL. */
  vectorOf(column: number, type: SqlType, rows: Int32Array): Vector {
    return this.#columns[column]!.vectorOf(rows, type);
  }

  /** A byte for each row, 1 if its value is absent. Empty if the batch has none such. */
  absentIn(column: number, rows: Int32Array): Uint8Array {
    const absent = this.#absent[column];
    return absent === undefined ? new Uint8Array(0) : Uint8Array.from(rows, (row) => absent[row]!);
  }

  #addTable(destination: Destination): number {
    const index = this.#tables.push({ destination, rows: 0 }) - 1;
    this.#tableIndexes.set(destination, index);
    this.#bytes += TABLE_BYTES + destination.name.length + destination.tagText.length;
    return index;
  }
}

/** Divides a part of several tables in two. */
export function halvesOf({ tables, rows }: BatchPart): BatchPart[] {
  const first = tables.slice(0, tables.length >> 1);
  const firstRows = first.reduce((sum, table) => sum + table.rows, 0);
  return [
    { tables: first, rows: rows.subarray(0, firstRows) },
    { tables: tables.slice(first.length), rows: rows.subarray(firstRows) },
  ];
}
