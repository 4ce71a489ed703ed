import type { CodedColumn, SqlType, TagValue, Vector } from '@tdnode/common';
import { CodeTable, NO_ENTRY } from './code-table.ts';
import { LOOK_UP_ROWS } from '../functions/hashing/dictionary.ts';
import { sameRowsEnd } from './vectors.ts';
import { KeyColumn } from './key-column.ts';
import { orderByKeys } from './key-order.ts';
import { MIN_KEY_RUN_ROWS } from '../tuning/thresholds.ts';

/** The result of a search for a key that is not in the table. */
export const NO_GROUP = NO_ENTRY;

/**
 * The values of one key column. Undefined means that all rows have the same value, which is taken
 * from a group that the caller names.
 */
export type KeyVector = Vector | CodedColumn | undefined;

/** The rows being looked up, and their codes per key column. */
const listedRows = new Int32Array(LOOK_UP_ROWS);
const rowCodes: Float64Array[] = [];
const onlyGroup = new Int32Array(1);

/**
 * Numbers the distinct keys, or groups, from 0 in order of appearance. A key has one value per key
 * column, and NULL equals NULL. Methods take one vector per key column.
 *
 * All state is in typed arrays: a query may have millions of groups, and that many heap objects
 * would cause long GC pauses.
 */
export class KeyTable {
  readonly #columns: KeyColumn[] = [];
  /** Its entries are the groups. */
  readonly #table: CodeTable;
  /** The group of NULL, if the only key column has strings. */
  #nullGroup = NO_GROUP;
  /** Whether the only key column has strings. Its dictionary then numbers the groups. */
  #isOneText = false;

  constructor(keys: number) {
    this.#table = new CodeTable(keys);
    while (this.#columns.length < keys) this.#columns.push(new KeyColumn());
    while (rowCodes.length < keys) rowCodes.push(new Float64Array(LOOK_UP_ROWS));
  }

  get count(): number {
    return this.#table.count;
  }

  get byteSize(): number {
    let bytes = this.#table.byteSize;
    for (const column of this.#columns) bytes += column.byteSize;
    return bytes;
  }

  /** The bytes by which the hash table would grow for `extra` more groups. */
  tableGrowth(extra: number): number {
    return this.#table.bucketGrowth(extra);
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
    vectors: readonly KeyVector[],
    from: number,
    to: number,
    into: Int32Array,
    like = NO_GROUP,
  ): void {
    const given = vectors.filter((vector) => vector !== undefined);
    // Do not look for runs if a key has a dictionary: translating its codes is faster.
    const compared = given.every((vector) => vector.kind !== 'coded') ? given : undefined;
    for (let at = from; at < to;) {
      const count = Math.min(LOOK_UP_ROWS, to - at);
      const run = compared === undefined ? 1 : sameRowsEnd(compared, at, to) - at;
      const looked = run < MIN_KEY_RUN_ROWS.value ? count : 1;
      listRange(at, looked);
      this.#encode(vectors, looked, like, true);
      this.#lookUpAll(looked, into, at, true);
      if (run < MIN_KEY_RUN_ROWS.value) at += count;
      else into.fill(into[at]!, at, (at += run));
    }
  }

  /** Like `groupAll` for a list of rows: sets `into[i]` to the group of `rows[i]`. */
  groupListed(
    vectors: readonly KeyVector[],
    rows: Int32Array,
    count: number,
    into: Int32Array,
    like: number,
  ): void {
    for (let at = 0; at < count; at += LOOK_UP_ROWS) {
      const listed = Math.min(LOOK_UP_ROWS, count - at);
      for (let i = 0; i < listed; i++) listedRows[i] = rows[at + i]!;
      this.#encode(vectors, listed, like, true);
      this.#lookUpAll(listed, into, at, true);
    }
  }

  /** Like `groupAll`, but gives `NO_GROUP` instead of creating a group. */
  findAll(vectors: readonly Vector[], from: number, to: number, into: Int32Array): void {
    for (let at = from; at < to; at += LOOK_UP_ROWS) {
      const count = Math.min(LOOK_UP_ROWS, to - at);
      listRange(at, count);
      this.#encode(vectors, count, NO_GROUP, false);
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
    const all = this.#table.codes;
    const width = this.#columns.length;
    for (let i = 0; i < codes.length; i++) codes[i] = all[groups[i]! * width + k]!;
    return codes;
  }

  /** Returns the groups in the order of their keys. Yields between pieces of work. */
  ordered(): Generator<undefined, Uint32Array> {
    return orderByKeys(this.#columns, this.#table.codes, this.count);
  }

  #code(group: number, k: number): number {
    return this.#table.codes[group * this.#columns.length + k]!;
  }

  /** Fills `rowCodes` for the first `count` of `listedRows`. */
  #encode(vectors: readonly KeyVector[], count: number, like: number, adds: boolean): void {
    for (let k = 0; k < this.#columns.length; k++) {
      const vector = vectors[k];
      const column = this.#columns[k]!;
      if (vector === undefined) rowCodes[k]!.fill(this.#code(like, k), 0, count);
      else if (vector.kind === 'coded') column.translate(vector, listedRows, count, rowCodes[k]!);
      else column.codesAt(vector, listedRows, count, rowCodes[k]!, adds);
    }
  }

  #lookUpRow(vectors: readonly Vector[], row: number, adds: boolean): number {
    const columns = this.#columns;
    for (let k = 0; k < columns.length; k++)
      rowCodes[k]![0] = columns[k]!.codeAt(vectors[k]!, row, adds);
    return this.#lookUpOne(adds);
  }

  #lookUpOne(adds: boolean): number {
    if (this.#columns.length === 0) return this.#keylessGroup(adds);
    this.#lookUpAll(1, onlyGroup, 0, adds);
    return onlyGroup[0]!;
  }

  #lookUpAll(count: number, into: Int32Array, at: number, adds: boolean): void {
    const columns = this.#columns;
    if (columns.length === 0) into.fill(this.#keylessGroup(adds), at, at + count);
    else if (columns.length === 1 && columns[0]!.isText) this.#lookUpTexts(count, into, at, adds);
    else this.#table.lookUp(rowCodes, count, into, at, adds);
  }

  /** Without key columns, all rows are in one group. */
  #keylessGroup(adds: boolean): number {
    if (this.count > 0) return 0;
    return adds ? this.#table.append(0) : NO_GROUP;
  }

  /**
   * The look-up for a single string key, which needs no hash table. Groups and codes both count in
   * order of appearance, but NULL is a group without a code. So a group equals its code, plus 1 if
   * it appeared after NULL.
   */
  #lookUpTexts(count: number, into: Int32Array, at: number, adds: boolean): void {
    const table = this.#table;
    // If a group was created before the first string was seen, it can only be the group of NULL.
    if (!this.#isOneText && table.count > 0) this.#nullGroup = 0;
    this.#isOneText = true;
    const codes = rowCodes[0]!;
    for (let i = 0; i < count; i++) {
      const code = codes[i]!;
      if (code !== code) {
        if (this.#nullGroup === NO_GROUP && adds) this.#nullGroup = table.append(NaN);
        into[at + i] = this.#nullGroup;
        continue;
      }
      const isAfterNull = this.#nullGroup !== NO_GROUP && code >= this.#nullGroup;
      const group = (isAfterNull ? code + 1 : code) | 0;
      if (group === table.count) table.append(code);
      into[at + i] = group;
    }
  }
}

function listRange(from: number, count: number): void {
  for (let i = 0; i < count; i++) listedRows[i] = from + i;
}
