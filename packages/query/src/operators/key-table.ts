import type { CodedColumn, SqlType, TagValue, Vector } from '@tdnode/common';
import { grown, grownLength } from '../functions/aggregator.ts';
import { NO_DOUBLES } from '../functions/short-arrays.ts';
import { LOOK_UP_ROWS } from './dictionary.ts';
import { firstBucket, nextBucket, withEntry } from './hash-buckets.ts';
import { sameRowsEnd } from './vectors.ts';
import { KeyColumn } from './key-column.ts';
import { orderByKeys } from './key-order.ts';
import { MIN_KEY_RUN_ROWS } from '../tuning/thresholds.ts';

/** The result of a search for a key that is not in the table. */
export const NO_GROUP = -1;

/** The codes of the rows being looked up, per key column, and their hashes. */
const rowCodes: Float64Array[] = [];
const hashes = new Int32Array(LOOK_UP_ROWS);

/**
 * Numbers the distinct keys, or groups, from 0 in order of appearance. A key has one value per key
 * column, and NULL equals NULL. Methods take one vector per key column.
 *
 * All state is in typed arrays: a query may have millions of groups, and that many heap objects
 * would cause long GC pauses.
 */
export class KeyTable {
  readonly #columns: KeyColumn[] = [];
  /** The codes of each group's key, group after group. */
  #codes = NO_DOUBLES;
  #count = 0;
  /** A table of `hash-buckets.ts`. A single string key needs none: its dictionary numbers it. */
  #table: Int32Array = new Int32Array(16);
  /** The group of NULL, if there is one key column. */
  #nullGroup = NO_GROUP;

  constructor(keys: number) {
    while (this.#columns.length < keys) this.#columns.push(new KeyColumn());
    while (rowCodes.length < keys) rowCodes.push(new Float64Array(LOOK_UP_ROWS));
  }

  get count(): number {
    return this.#count;
  }

  get byteSize(): number {
    let bytes = this.#table.byteLength + this.#codes.byteLength;
    for (const column of this.#columns) bytes += column.byteSize;
    return bytes;
  }

  /** The part of `byteSize` that grows with the lengths of strings, not with their number. */
  get textBytes(): number {
    return this.#columns.reduce((sum, column) => sum + column.textBytes, 0);
  }

  /** Returns the group with these key values, creating it if needed. */
  group(values: readonly TagValue[]): number {
    const columns = this.#columns;
    for (let k = 0; k < columns.length; k++) rowCodes[k]![0] = columns[k]!.codeOf(values[k]!);
    return this.#lookUpOne(true);
  }

  /** Returns the group of one row, creating it if needed. */
  groupAt(vectors: readonly Vector[], row: number): number {
    return this.#lookUpRow(vectors, row, true);
  }

  /** Like `groupAt`, but returns `NO_GROUP` instead of creating a group. */
  find(vectors: readonly Vector[], row: number): number {
    return this.#lookUpRow(vectors, row, false);
  }

  /**
   * Sets `into[row]` to the group of each row in `[from, to)`, which is several times faster than
   * `groupAt`. A key column without a vector has the value that it has in the group `like`.
   */
  groupAll(
    vectors: readonly (Vector | CodedColumn | undefined)[],
    from: number,
    to: number,
    into: Int32Array,
    like = NO_GROUP,
  ): void {
    const given = vectors.filter((vector) => vector !== undefined);
    // Codes are translated faster than runs are found.
    const compared = given.every((vector) => vector.kind !== 'coded') ? given : undefined;
    for (let at = from; at < to;) {
      const count = Math.min(LOOK_UP_ROWS, to - at);
      const run = compared === undefined ? 1 : sameRowsEnd(compared, at, to) - at;
      const looked = run < MIN_KEY_RUN_ROWS.value ? count : 1;
      this.#encode(vectors, at, looked, like, true);
      this.#lookUpAll(looked, into, at, true);
      if (run < MIN_KEY_RUN_ROWS.value) at += count;
      else into.fill(into[at]!, at, (at += run));
    }
  }

  /** Like `groupAll`, but gives `NO_GROUP` instead of creating a group. */
  findAll(vectors: readonly Vector[], from: number, to: number, into: Int32Array): void {
    for (let at = from; at < to; at += LOOK_UP_ROWS) {
      const count = Math.min(LOOK_UP_ROWS, to - at);
      this.#encode(vectors, at, count, NO_GROUP, false);
      this.#lookUpAll(count, into, at, false);
    }
  }

  /** Value `k` of a group's key. A string is returned as a view. */
  key(group: number, k: number): TagValue {
    return this.#columns[k]!.value(this.#code(group, k));
  }

  /** Value `k` of the keys of these groups. */
  keyVector(groups: Int32Array, k: number, type: SqlType): Vector {
    return this.#columns[k]!.vector(this.#codesOf(groups, k), type);
  }

  #codesOf(groups: Int32Array, k: number): Float64Array {
    const codes = new Float64Array(groups.length);
    for (let i = 0; i < codes.length; i++) codes[i] = this.#code(groups[i]!, k);
    return codes;
  }

  /** Returns the groups in the order of their keys. Yields between pieces of work. */
  ordered(): Generator<undefined, Uint32Array> {
    return orderByKeys(this.#columns, this.#codes, this.#count);
  }

  #code(group: number, k: number): number {
    return this.#codes[group * this.#columns.length + k]!;
  }

  #encode(
    vectors: readonly (Vector | CodedColumn | undefined)[],
    from: number,
    count: number,
    like: number,
    adds: boolean,
  ): void {
    for (let k = 0; k < this.#columns.length; k++) {
      const vector = vectors[k];
      if (vector === undefined) rowCodes[k]!.fill(this.#code(like, k), 0, count);
      else if (vector.kind === 'coded')
        this.#columns[k]!.translate(vector, from, count, rowCodes[k]!);
      else this.#columns[k]!.codesAt(vector, from, count, rowCodes[k]!, adds);
    }
  }

  #lookUpRow(vectors: readonly Vector[], row: number, adds: boolean): number {
    const columns = this.#columns;
    for (let k = 0; k < columns.length; k++)
      rowCodes[k]![0] = columns[k]!.codeAt(vectors[k]!, row, adds);
    return this.#lookUpOne(adds);
  }

  get #isOneText(): boolean {
    return this.#columns.length === 1 && this.#columns[0]!.isText;
  }

  #lookUpOne(adds: boolean): number {
    if (this.#columns.length === 0 && this.#count > 0) return 0;
    if (this.#isOneText) return this.#lookUpText(0, adds);
    hashRows(this.#columns.length, 1);
    return this.#lookUp(0, adds);
  }

  #lookUpAll(count: number, into: Int32Array, at: number, adds: boolean): void {
    if (this.#isOneText) {
      for (let i = 0; i < count; i++) into[at + i] = this.#lookUpText(i, adds);
      return;
    }
    hashRows(this.#columns.length, count);
    // A loop without branches reads the buckets first, so that their cache misses overlap.
    const table = this.#table;
    for (let i = 0; i < count; i++) into[at + i] = table[firstBucket(table, hashes[i]!) + 1]! - 1;
    for (let i = 0; i < count; i++) {
      const candidate = into[at + i]!;
      if (candidate < 0 || !this.#hasKey(candidate, i)) into[at + i] = this.#lookUp(i, adds);
    }
  }

  /** Groups and codes both count in order of appearance, but NULL has no code. */
  #lookUpText(i: number, adds: boolean): number {
    const code = rowCodes[0]![i]!;
    if (code !== code) return this.#nullGroup < 0 && adds ? this.#add(i) : this.#nullGroup;
    const group = this.#nullGroup >= 0 && code >= this.#nullGroup ? code + 1 : code;
    return group === this.#count ? this.#add(i) : group;
  }

  #lookUp(i: number, adds: boolean): number {
    const table = this.#table;
    const hash = hashes[i]!;
    let at = firstBucket(table, hash);
    for (; table[at + 1] !== 0; at = nextBucket(table, at))
      if (table[at] === hash && this.#hasKey(table[at + 1]! - 1, i)) return table[at + 1]! - 1;
    if (!adds) return NO_GROUP;
    this.#table = withEntry(table, at, hash, this.#count);
    return this.#add(i);
  }

  #add(i: number): number {
    const keys = this.#columns.length;
    const group = this.#count++;
    if (this.#count * keys > this.#codes.length)
      this.#codes = grown(this.#codes, grownLength(group, this.#count) * keys, 0);
    for (let k = 0; k < keys; k++) this.#codes[group * keys + k] = rowCodes[k]![i]!;
    if (keys === 1 && Number.isNaN(rowCodes[0]![i])) this.#nullGroup = group;
    return group;
  }

  #hasKey(group: number, i: number): boolean {
    const keys = this.#columns.length;
    for (let k = 0; k < keys; k++) {
      const own = this.#codes[group * keys + k]!;
      const other = rowCodes[k]![i]!;
      if (own !== other && (own === own || other === other)) return false;
    }
    return true;
  }
}

const doubles = new Float64Array(1);
const words = new Int32Array(doubles.buffer);

/** Hashes the first `count` rows of `rowCodes`. */
function hashRows(keys: number, count: number): void {
  for (let i = 0; i < count; i++) hashes[i] = 0;
  for (let k = 0; k < keys; k++) {
    const codes = rowCodes[k]!;
    for (let i = 0; i < count; i++) {
      const code = codes[i]!;
      doubles[0] = code === code ? code : NaN; // all NaN bit patterns hash alike
      let hash = Math.imul(hashes[i]! ^ words[1]!, 0x9e3779b1);
      hash = Math.imul(hash ^ (hash >>> 15) ^ words[0]!, 0x85ebca6b);
      hash = Math.imul(hash ^ (hash >>> 13), 0xc2b2ae35);
      hashes[i] = hash ^ (hash >>> 16);
    }
  }
}
