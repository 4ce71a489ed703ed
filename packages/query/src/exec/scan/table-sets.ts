/** Lists the tables that a fragment reads as arrays of tids, without an object for each. */
import { SqlType, f64Vector, type Vector } from '@tdnode/common';
import type { Condition, GroupKey } from '@tdnode/contracts';
import { filterOfTable, readsOnlyColumns } from '../../operators/tag-filter.ts';
import { tagTestsOf } from '../../operators/tag-tests.ts';
import { TABLE_NAME, type TableSets } from '../../scan.ts';
import type { Slice } from '../host/slice.ts';
import { TABLE_UNITS, type FilteredTable } from './table-list.ts';
import { SET_TABLES } from '../../tuning/thresholds.ts';

/** The cost of listing a tid, in slice units. */
const TID_UNITS = 4;

/** Tables whose tags pass, each with the condition that its rows must still meet. */
export class TableSet {
  readonly tids: Uint32Array;
  /** By position, or one for all. */
  readonly #conditions: readonly (Condition | undefined)[];

  constructor(tids: Uint32Array, conditions: readonly (Condition | undefined)[]) {
    this.tids = tids;
    this.#conditions = conditions;
  }

  /** Whether all tables are known to have the same condition. */
  get isUniform(): boolean {
    return this.#conditions.length === 1;
  }

  /** Whether no table has a condition. */
  get isUnfiltered(): boolean {
    return this.#conditions.every((condition) => condition === undefined);
  }

  conditionAt(position: number): Condition | undefined {
    return this.#conditions[this.isUniform ? 0 : position];
  }

  /** The tables at positions `[from, to)`. */
  slice(from: number, to: number): TableSet {
    return new TableSet(
      this.tids.subarray(from, to),
      this.isUniform ? this.#conditions : this.#conditions.slice(from, to),
    );
  }

  /** The tables as objects, to be read one by one. */
  tables(sets: TableSets): FilteredTable[] {
    const tables: FilteredTable[] = [];
    for (let at = 0; at < this.tids.length; at++)
      tables.push({ table: sets.tableAt(this.tids[at]!), condition: this.conditionAt(at) });
    return tables;
  }
}

/** Like `tablesOfFragment`, for many of a supertable's tables at a time. No set is empty. */
export function* setsOfFragment(
  supertableUid: number,
  filter: Condition | undefined,
  sets: TableSets,
  slice: Slice,
): Generator<TableSet | undefined> {
  const listed = new SetBuilder(filter, sets);
  for (const tids of sets.childTids(supertableUid, tagTestsOf(filter))) {
    for (let at = 0; at < tids.length;) {
      at = listed.add(tids, at, slice);
      if (listed.hasUsedSlice) yield undefined;
    }
    if (listed.count >= SET_TABLES.value) yield listed.take();
  }
  if (listed.count > 0) yield listed.take();
}

class SetBuilder {
  /** Whether the last `add` has ended a time slice. */
  hasUsedSlice = false;
  readonly #filter: Condition | undefined;
  readonly #sets: TableSets;
  readonly #testsTags: boolean;
  #tids: number[] = [];
  #conditions: (Condition | undefined)[] = [];

  constructor(filter: Condition | undefined, sets: TableSets) {
    this.#filter = filter;
    this.#sets = sets;
    this.#testsTags = filter !== undefined && !readsOnlyColumns(filter);
  }

  get count(): number {
    return this.#tids.length;
  }

  /**
   * Adds the tables that pass the filter, from position `from` on, until the time slice is used up.
   * Returns the next position.
   */
  add(tids: Uint32Array, from: number, slice: Slice): number {
    let at = from;
    if (!this.#testsTags) {
      while (at < tids.length) this.#tids.push(tids[at++]!);
      this.hasUsedSlice = slice.spend((at - from) * TID_UNITS);
      return at;
    }
    for (this.hasUsedSlice = false; at < tids.length && !this.hasUsedSlice; at++) {
      const rest = filterOfTable(this.#filter, this.#sets.tableAt(tids[at]!));
      this.hasUsedSlice = slice.spend(TABLE_UNITS);
      if (rest === false) continue;
      this.#tids.push(tids[at]!);
      this.#conditions.push(rest === true ? undefined : rest);
    }
    return at;
  }

  take(): TableSet {
    const set = new TableSet(
      new Uint32Array(this.#tids),
      this.#testsTags ? this.#conditions : [this.#filter],
    );
    this.#tids = [];
    this.#conditions = [];
    return set;
  }
}

/** The values of group keys for each of these tables. Like `valueOfKey`, it gives NULL for a column. */
export function keyVectors(
  keys: readonly GroupKey[],
  tids: Uint32Array,
  sets: TableSets,
): Vector[] {
  const vectors: Vector[] = [];
  for (const key of keys)
    if (key.kind === 'tag') vectors.push(sets.tags(tids, key.colId, key.type));
    else if (key.kind === 'tbname') vectors.push(sets.tags(tids, TABLE_NAME, SqlType.BINARY));
    else vectors.push(f64Vector(new Float64Array(tids.length).fill(NaN), tids.length));
  return vectors;
}
