import { isNameByte } from './token.ts';

/** Longer clause heads, and tables beyond this much text, are looked up every time. */
const MAX_HEAD_BYTES = 256;
const MAX_TEXT_BYTES = 16 * 1024 * 1024;

/** Fields of an entry. Entries are identified by the index of their first field. */
const TABLE = 0;
const SCOPE = 1;
const TEXT = 2;
const LENGTH = 3;
const CAPACITY = 4;
const NEXT = 5;
const FIELDS = 6;

const NONE = -1;

/**
 * Predicts the next table of a multi-table insert, since gateways list their devices in the same
 * order every time. For each table it records the clause head (`db.table values`) and the table
 * that followed. If a clause begins with the predicted head, no name has to be parsed or looked up.
 *
 * Entries and their texts are stored in order of first appearance, so a repeated order reads memory
 * sequentially, whereas a hash of 100,000 names misses the CPU cache several times per lookup.
 */
export class TableOrder {
  #entries = new Int32Array(64 * FIELDS);
  #entriesEnd = 0;
  /** By table. Never cleared: a value counts only if that entry exists and names the table. */
  #entryOf = new Int32Array(64);
  #texts = new DataView(new ArrayBuffer(1024));
  #textsEnd = 0;
  /** The entry of the last clause, which may be in the previous statement. */
  #current = NONE;
  #sql: DataView = this.#texts;

  /** The table that `match` has found. */
  get table(): number {
    return this.#entries[this.#current + TABLE]!;
  }

  /** Forgets all tables. */
  clear(): void {
    this.#entriesEnd = 0;
    this.#textsEnd = 0;
    this.#current = NONE;
  }

  /** Sets the statement that positions refer to. */
  begin(sql: Uint8Array): void {
    this.#sql = new DataView(sql.buffer, sql.byteOffset, sql.length);
  }

  /**
   * If the predicted clause head is at `from` and belongs to one of the two scopes, returns the
   * position after it; otherwise -1.
   */
  match(from: number, end: number, scope: number, otherScope: number): number {
    if (this.#current === NONE) return -1;
    const entries = this.#entries;
    const entry = entries[this.#current + NEXT]!;
    if (entry === NONE) return -1;
    if (entries[entry + SCOPE] !== scope && entries[entry + SCOPE] !== otherScope) return -1;
    const to = from + entries[entry + LENGTH]!;
    if (to >= end || !this.#hasText(entry, from, to) || isNameByte(this.#sql.getUint8(to)))
      return -1;
    this.#current = entry;
    return to;
  }

  /**
   * Records that the next clause, whose head is `[from, to)`, is for `table`. `scope` identifies
   * the database in which the name was resolved.
   */
  learn(table: number, scope: number, from: number, to: number): void {
    const before = this.#current;
    let entry = table < this.#entryOf.length ? this.#entryOf[table]! : this.#entriesEnd;
    if (entry >= this.#entriesEnd || this.#entries[entry + TABLE] !== table)
      entry = this.#add(table, scope, from, to);
    // The table was predicted, but its text may have changed.
    else if (before !== NONE && this.#entries[before + NEXT] === entry)
      this.#setHead(entry, scope, from, to);
    if (before !== NONE) this.#entries[before + NEXT] = entry;
    this.#current = entry;
  }

  /** Compares four bytes at a time; a head has at least the six of `values`. */
  #hasText(entry: number, from: number, to: number): boolean {
    const sql = this.#sql;
    const texts = this.#texts;
    const shift = (this.#entries[entry + TEXT]! - from) | 0;
    const last = (to - 4) | 0;
    for (let at = from; at < last; at = (at + 4) | 0)
      if (sql.getInt32(at, true) !== texts.getInt32((at + shift) | 0, true)) return false;
    return sql.getInt32(last, true) === texts.getInt32((last + shift) | 0, true);
  }

  #add(table: number, scope: number, from: number, to: number): number {
    const entry = this.#entriesEnd;
    if (entry === this.#entries.length) this.#entries = grown(this.#entries, entry * 2);
    this.#entries[entry + CAPACITY] = 0;
    if (!this.#setHead(entry, scope, from, to)) return NONE;
    if (table >= this.#entryOf.length) this.#entryOf = grown(this.#entryOf, table * 2);
    this.#entryOf[table] = entry;
    this.#entries[entry + TABLE] = table;
    this.#entries[entry + NEXT] = NONE;
    this.#entriesEnd += FIELDS;
    return entry;
  }

  /** Returns false, and changes nothing, if the text exceeds the limits. */
  #setHead(entry: number, scope: number, from: number, to: number): boolean {
    const entries = this.#entries;
    const length = to - from;
    if (length > entries[entry + CAPACITY]!) {
      if (length > MAX_HEAD_BYTES || this.#textsEnd + length > MAX_TEXT_BYTES) return false;
      if (this.#textsEnd + length > this.#texts.byteLength) {
        const words = new Int32Array(this.#texts.buffer);
        this.#texts = new DataView(grown(words, words.length * 2).buffer);
      }
      entries[entry + TEXT] = this.#textsEnd;
      entries[entry + CAPACITY] = length;
      this.#textsEnd += length;
    }
    entries[entry + SCOPE] = scope;
    entries[entry + LENGTH] = length;
    const start = entries[entry + TEXT]!;
    for (let i = 0; i < length; i++) this.#texts.setUint8(start + i, this.#sql.getUint8(from + i));
    return true;
  }
}

function grown(values: Int32Array, length: number): Int32Array<ArrayBuffer> {
  const longer = new Int32Array(length);
  longer.set(values);
  return longer;
}
