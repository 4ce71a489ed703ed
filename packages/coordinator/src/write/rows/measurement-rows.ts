/**
 * The rows of one measurement or table schema in one request, column by column. It keeps its memory
 * for the next request.
 *
 * A time is whole seconds since 1970 and nanoseconds within the second: exact for every precision,
 * without big integers.
 */
import { COLUMNS_MAX, grown } from '@tdnode/common';
import { FieldColumn } from './field-column.ts';
import type { FieldKind } from './field-kind.ts';
import type { StoredFields } from './stored-fields.ts';
import type { WriteMemory } from './write-memory.ts';

/**
 * The maximum number of fields without a column in one request. It exceeds the column limit, so
 * that one line that is refused for too many fields leaves room for the new fields of other lines.
 */
const MAX_NEW_FIELDS = 2 * COLUMNS_MAX;
/** Bytes of a row without its fields, and of a field without its rows. */
const ROW_BYTES = 48;
const FIELD_BYTES = 1024;

const decoder = new TextDecoder();

/** Producers call `add` for each row, then set its time and the values of its fields. */
export class MeasurementRows<Stored extends StoredFields = StoredFields> {
  readonly name: string;
  rows = 0;
  /**
   * The series of each row: a number that identifies the row's table to the producer of the rows.
   */
  series = new Uint32Array(16);
  seconds = new Float64Array(16);
  nanoseconds = new Uint32Array(16);
  /** The position of each row in the request, counted from 1. */
  lines = new Uint32Array(16);
  /** The fields of this request, and those of earlier requests that have a column. */
  fields: FieldColumn[] = [];
  /** The target schema; undefined until it is known. */
  stored: Stored | undefined;
  /** Rows that cannot be stored, with the reason. */
  readonly refused = new Map<number, string>();
  /** Whether the current request has begun to add rows. */
  isUsed = false;
  readonly #memory: WriteMemory;
  #byName = new Map<string, FieldColumn>();
  #newFields = 0;

  constructor(name: string, memory: WriteMemory) {
    memory.take(FIELD_BYTES);
    this.name = name;
    this.#memory = memory;
  }

  /** Forgets the previous request's rows. */
  begin(stored: Stored | undefined): void {
    this.rows = 0;
    this.isUsed = true;
    if (this.refused.size > 0) this.refused.clear();
    if (stored === this.stored && this.#newFields === 0) {
      for (let i = 0; i < this.fields.length; i++) this.fields[i]!.truncate(0);
      return;
    }
    this.stored = stored;
    this.fields = [];
    this.#byName = new Map();
    this.#newFields = 0;
  }

  /** Begins a row; returns its number. */
  add(series: number, line: number): number {
    const row = this.rows;
    if (row === this.series.length) this.#grow(row * 2);
    this.rows = row + 1;
    this.series[row] = series;
    this.lines[row] = line;
    return row;
  }

  /** Removes the row added last. */
  removeLast(): void {
    this.rows--;
    for (const field of this.fields) if (field.filled > this.rows) field.truncate(this.rows);
  }

  /** Excludes a row from the write. Only its first reason is kept. */
  refuse(row: number, reason: string): void {
    if (!this.refused.has(row)) this.refused.set(row, reason);
  }

  /**
   * Like `named`, for the name in `[from, to)`. `guess` is the index in `fields` to try first,
   * which is right if lines repeat their order of fields.
   */
  field(
    guess: number,
    bytes: Uint8Array,
    from: number,
    to: number,
    kind: FieldKind,
  ): FieldColumn | string {
    const likely = this.fields[guess];
    if (likely !== undefined && isSame(likely.nameBytes, bytes, from, to)) return likely;
    return this.named(decoder.decode(bytes.subarray(from, to)), kind);
  }

  /**
   * Returns the field of that name, or the reason why it cannot exist. Its kind is that of its
   * column, or else of its first value.
   */
  named(name: string, kind: FieldKind): FieldColumn | string {
    const known = this.#byName.get(name);
    if (known !== undefined) return known;
    const column = this.stored?.fields.get(name);
    if (column === undefined) {
      if (this.#newFields === MAX_NEW_FIELDS)
        return columnLimitMessage(this.name, `field "${name}"`);
      this.#newFields++;
    }
    this.#memory.take(FIELD_BYTES);
    const field = new FieldColumn(name, kind, column, this.#memory);
    this.#byName.set(name, field);
    this.fields.push(field);
    return field;
  }

  /** Gives every field of the request a value or NULL in every row. */
  complete(): void {
    for (let i = 0; i < this.fields.length; i++) this.fields[i]!.complete(this.rows);
  }

  #grow(rows: number): void {
    this.#memory.take((rows - this.series.length) * ROW_BYTES);
    this.series = grown(this.series, new Uint32Array(rows));
    this.seconds = grown(this.seconds, new Float64Array(rows));
    this.nanoseconds = grown(this.nanoseconds, new Uint32Array(rows));
    this.lines = grown(this.lines, new Uint32Array(rows));
  }
}

/** The error message for a column or tag beyond the limit. */
export function columnLimitMessage(measurement: string, what: string): string {
  return `"${measurement}" has no room for ${what}: at most ${COLUMNS_MAX - 1} fields and tags together`;
}

function isSame(name: Uint8Array, bytes: Uint8Array, from: number, to: number): boolean {
  if (name.length !== to - from) return false;
  for (let i = 0; i < name.length; i++) if (name[i] !== bytes[from + i]) return false;
  return true;
}
