import {
  BATCH_BYTES,
  NULL_BIGINT,
  NULL_UBIGINT,
  SqlType,
  TABLE_NAME_MAX,
  f64Vector,
  type StrVector,
  type TagValue,
  type Vector,
} from '@tdnode/common';
import { MAX_ROW_SET_TABLES, type RowSet } from '@tdnode/contracts';
import { invalidCall, shown } from './errors.ts';
import type { Field } from './field.ts';
import { rowsOf } from './rows.ts';
import type { Target } from './target.ts';
import type { Row, Value } from './types.ts';

const CELL_BYTES = 8;
const TABLE_NAME = /^\P{Cc}+$/u;
const FIRST_CAPACITY_ROWS = 16;

type InputRow = Readonly<Record<string, unknown>>;

interface Table {
  readonly name: string;
  readonly tags: readonly TagValue[];
  /** `tbname` and the tags, as its first row has them. */
  readonly identity: Row;
  /** Where each of its rows starts among the cells. */
  readonly starts: number[];
}

/** The rows of one request. They arrive one by one, and leave as columns, grouped by table. */
export class RowBatch {
  rows = 0;
  readonly #target: Target;
  /** By name: the columns' positions, then those of the tags and of `tbname`. */
  readonly #positions: ReadonlyMap<string, number>;
  /** The keys of the previous row and their positions. Most rows have the same. */
  readonly #lastKeys: string[] = [];
  readonly #lastPositions: number[] = [];
  readonly #tables = new Map<unknown, Table>();
  /** One cell per column, row after row. It holds a number, or an index into `#texts`. */
  #cells: Float64Array;
  /** The same memory, for the columns of 64-bit integers. */
  #wideCells: BigInt64Array;
  readonly #texts: (string | Buffer)[] = [];
  /** Counts a character as a byte, so a request may be three times as large. */
  #bytes = 0;

  constructor(target: Target) {
    const names = [...target.columns, ...target.tags].map(({ name }) => name);
    if (target.tags.length > 0) names.push('tbname');
    this.#target = target;
    this.#positions = new Map(names.map((name, position) => [name, position]));
    this.#cells = new Float64Array(FIRST_CAPACITY_ROWS * target.columns.length);
    this.#wideCells = new BigInt64Array(this.#cells.buffer);
  }

  get isFull(): boolean {
    return this.#bytes >= BATCH_BYTES || this.#tables.size === MAX_ROW_SET_TABLES;
  }

  /** Adds a row, or throws and leaves it out. */
  add(row: InputRow): void {
    const { columns } = this.#target;
    const start = this.#blankRow();
    let hasTime = false;
    let keyIndex = 0;
    for (const key in row) {
      const position = this.#positionOf(key, keyIndex++);
      const value = row[key];
      if (position >= columns.length || value === null || value === undefined) continue;
      this.#setCell(start + position, columns[position]!, value);
      hasTime ||= position === 0;
    }
    if (!hasTime)
      throw invalidCall(`the timestamp "${columns[0]!.name}" is missing in ${shown(row)}`);
    const table = this.#tables.get(row['tbname']) ?? this.#addTable(row);
    table.starts.push(start);
    this.rows++;
    this.#bytes += columns.length * CELL_BYTES;
  }

  /** The rows in the form of a typed write. */
  toRowSet(): RowSet {
    const { db, name, precision, columns, tags } = this.#target;
    const tables = [...this.#tables.values()];
    const starts = new Uint32Array(this.rows);
    let rows = 0;
    for (const table of tables) for (const start of table.starts) starts[rows++] = start;
    return {
      db,
      precision,
      ...(tags.length > 0 && { supertable: name, tagNames: tags.map((tag) => tag.name) }),
      columns,
      tables: tables.map((table) => ({
        name: table.name,
        tags: table.tags,
        rows: table.starts.length,
      })),
      batch: { rows, columns: columns.map((_, position) => this.#vectorOf(position, starts)) },
    };
  }

  /**
   * The rows at these positions of `toRowSet`, which count from 1. They are read from the cells, since
   * the program may have reused its objects.
   */
  rowsAt(positions: readonly number[]): Row[] {
    const { columns, precision } = this.#target;
    const all = [...this.#tables.values()].flatMap(({ identity, starts }) =>
      starts.map((start) => ({ identity, start })),
    );
    const chosen = positions.map((position) => all[position - 1]!);
    const starts = Uint32Array.from(chosen, ({ start }) => start);
    const batch = {
      rows: starts.length,
      columns: columns.map((_, i) => this.#vectorOf(i, starts)),
    };
    const rows = rowsOf(batch, { columns, precision }, {}) as Row[];
    return rows.map((row, i) => ({ ...chosen[i]!.identity, ...row }));
  }

  /** Sets the cells after the last row to NULL, and returns where they start. */
  #blankRow(): number {
    const { columns } = this.#target;
    const start = this.rows * columns.length;
    if (start === this.#cells.length) {
      const grown = new BigInt64Array(2 * start);
      grown.set(this.#wideCells);
      this.#wideCells = grown;
      this.#cells = new Float64Array(grown.buffer);
    }
    for (let i = 0; i < columns.length; i++) {
      const { kind, type } = columns[i]!;
      if (kind !== 'i64') this.#cells[start + i] = NaN;
      else this.#wideCells[start + i] = type === SqlType.UBIGINT ? NULL_UBIGINT : NULL_BIGINT;
    }
    return start;
  }

  #positionOf(key: string, keyIndex: number): number {
    if (keyIndex < this.#lastKeys.length && this.#lastKeys[keyIndex] === key)
      return this.#lastPositions[keyIndex]!;
    // `create table` folds unquoted names to lower case.
    const position = this.#positions.get(key) ?? this.#positions.get(key.toLowerCase());
    if (position === undefined) {
      const names = [...this.#positions.keys()].join(', ');
      throw invalidCall(`${this.#target.name} has no "${key}": a row is an object with ${names}`);
    }
    this.#lastKeys[keyIndex] = key;
    this.#lastPositions[keyIndex] = position;
    return position;
  }

  #setCell(cell: number, column: Field, value: unknown): void {
    if (column.kind === 'f64') this.#cells[cell] = column.toNumber(value);
    else if (column.kind === 'i64') this.#wideCells[cell] = column.toBigInt(value);
    else {
      const text = column.toText(value);
      this.#cells[cell] = this.#texts.length;
      this.#texts.push(text);
      this.#bytes += text.length;
    }
  }

  /** As in SQL, only a table's first row gives its tags. */
  #addTable(row: InputRow): Table {
    const target = this.#target;
    const { tbname } = row;
    const name = tbname === undefined ? target.name : tbname;
    if (
      typeof name !== 'string' ||
      !TABLE_NAME.test(name) ||
      Buffer.byteLength(name) > TABLE_NAME_MAX
    )
      throw invalidCall(
        `tbname is a string of 1 to ${TABLE_NAME_MAX} bytes without control characters, not ${shown(name)}`,
      );

    const tags: TagValue[] = target.tags.map(() => null);
    const identity: Row = tbname === undefined ? {} : { tbname: name };
    let keyIndex = 0;
    for (const key in row) {
      const index = this.#positionOf(key, keyIndex++) - target.columns.length;
      const value = row[key];
      if (index < 0 || value === null || value === undefined) continue;
      if (tbname === undefined)
        throw invalidCall(`a row with "${key}" needs "tbname", the name of its child table`);
      if (index === tags.length) continue; // tbname itself
      const tag = target.tags[index]!.toTag(value);
      tags[index] = tag;
      identity[target.tags[index]!.name] = value as Value;
      this.#bytes += tag instanceof Uint8Array ? tag.length : CELL_BYTES;
    }
    const table = { name, tags, identity, starts: [] };
    this.#tables.set(tbname, table);
    this.#bytes += name.length;
    return table;
  }

  #vectorOf(position: number, starts: Uint32Array): Vector {
    const { kind, type } = this.#target.columns[position]!;
    const rows = starts.length;
    if (kind === 'i64') {
      const data = new BigInt64Array(rows);
      for (let row = 0; row < rows; row++) data[row] = this.#wideCells[starts[row]! + position]!;
      return { kind, data, unsigned: type === SqlType.UBIGINT, nullCount: -1 };
    }
    const data = new Float64Array(rows);
    for (let row = 0; row < rows; row++) data[row] = this.#cells[starts[row]! + position]!;
    if (kind === 'f64') return f64Vector(data);
    return stringVector(
      Array.from(data, (index) => (Number.isNaN(index) ? null : this.#texts[index]!)),
    );
  }
}

function stringVector(texts: readonly (string | Buffer | null)[]): StrVector {
  const bytes = Buffer.alloc(texts.reduce((sum, text) => sum + Buffer.byteLength(text ?? ''), 0));
  const offsets = new Uint32Array(texts.length + 1);
  const nulls = new Uint8Array(Math.ceil(texts.length / 8));
  let end = 0;
  texts.forEach((text, row) => {
    if (text === null) nulls[row >> 3]! |= 1 << (row & 7);
    else end += typeof text === 'string' ? bytes.write(text, end) : text.copy(bytes, end);
    offsets[row + 1] = end;
  });
  return { kind: 'str', offsets, bytes, nulls, nullCount: -1 };
}
