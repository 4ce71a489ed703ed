/** `count`, `sum` and `avg` of the distinct non-NULL values, from one set per slot. */
import { MAX_BATCH_ROWS, SqlType, type Batch, type Vector } from '@tdnode/common';
import type { FunctionCall } from '@tdnode/contracts';
import { ColumnBuilder } from '../column-builder.ts';
import type { Aggregator, FunctionDefinition, RowRange } from './aggregator.ts';
import { avg } from './avg.ts';
import { stringVector, valueOf } from './cells.ts';
import { count } from './count.ts';
import { NO_DOUBLES } from './short-arrays.ts';
import { sum } from './sum.ts';
import { keyBytes, keyOf, decodeKey, encodeKey, jsonOfKeys, valueOfKey } from './value-key.ts';
import type { Key } from './value-key.ts';
import { MIN_SPILLED_VALUES } from '../tuning/thresholds.ts';

/** V8 allows 2²⁴ values in a set. */
const MAX_SET_VALUES = 15_000_000;
/** The memory of the values in one part, and of a part's place. */
const PART_BYTES = 256 * 1024;
const PLACE_BYTES = 96;

/** The place of some values of a set in a scratch file. It never leaves the thread that wrote them. */
export type SetPart = readonly [position: number, length: number];

/** Collects the values, and gives each once to the plain form of the function. */
export class Distinct implements Aggregator {
  readonly type: SqlType;
  /** The spilled values, by slot; see `exec/rows/spilled-sets.ts`. */
  readonly parts = new Map<number, SetPart[]>();
  /** Whether a set is close to the most values that it can have. */
  isFull = false;
  readonly #plain: Aggregator;
  readonly #onlyCounts: boolean;
  readonly #sets: Set<Key>[] = [];
  #held = 0;
  #result: Vector | undefined;

  constructor(call: FunctionCall, plain: FunctionDefinition) {
    this.type = call.type;
    this.#plain = plain.create(call);
    this.#onlyCounts = plain === count;
  }

  grow(slots: number): void {
    this.#plain.grow(slots);
    while (this.#sets.length < slots) this.#sets.push(new Set());
  }

  add(slot: number, input: Vector, { from, to }: RowRange): void {
    const set = this.#sets[slot]!;
    const before = set.size;
    if (input.kind === 'f64') {
      const { data } = input;
      for (let i = from; i < to; i++) {
        const value = data[i]!;
        if (value === value) set.add(value);
      }
      this.#held += (set.size - before) * keyBytes(0);
      return;
    }
    for (let i = from; i < to; i++) {
      const value = valueOf(input, i);
      if (value !== null) this.#insert(set, keyOf(value));
    }
  }

  #insert(set: Set<Key>, key: Key): void {
    if (set.has(key)) return;
    set.add(key);
    this.#held += keyBytes(key);
  }

  addStats(): boolean {
    return false;
  }

  partial(slots: number): Vector[] {
    const states = this.#sets.slice(0, slots).map((set, slot) => {
      const values = Array.from(set, encodeKey);
      const parts = this.parts.get(slot);
      return jsonOfKeys(parts === undefined ? values : [...values, ...parts], set);
    });
    return [stringVector(states, slots)];
  }

  merge(slot: number, partial: readonly Vector[], row: number): boolean {
    const [states] = partial;
    if (states?.kind !== 'str') return false;
    const bytes = states.bytes.subarray(states.offsets[row], states.offsets[row + 1]);
    const values = JSON.parse(Buffer.from(bytes).toString()) as (
      | number
      | string
      | null
      | SetPart
    )[];
    const set = this.#sets[slot]!;
    for (const value of values)
      if (typeof value === 'object' && value !== null) this.#addPart(slot, value);
      else this.#insert(set, decodeKey(value));
    this.isFull ||= set.size > MAX_SET_VALUES;
    return false;
  }

  hasResult(slot: number): boolean {
    return this.#sets[slot]!.size > 0 || this.parts.has(slot);
  }

  result(slots: number): Vector {
    const sets = this.#sets.slice(0, slots);
    return (this.#result ??= this.#onlyCounts ? this.#counts(sets) : this.#aggregated(sets));
  }

  heldBytes(): number {
    return this.#held;
  }

  /** Replaces the values of the large sets with their places. Returns the memory that this frees. */
  spill(write: (values: Batch) => SetPart): number {
    const before = this.#held;
    this.#sets.forEach(({ size }, slot) => {
      if (size < MIN_SPILLED_VALUES.value) return;
      for (const values of this.takeValues(slot)) this.#addPart(slot, write(values));
    });
    this.isFull = false;
    return before - this.#held;
  }

  /** Empties a set, and yields its values. */
  *takeValues(slot: number): Generator<Batch> {
    const keys = this.#sets[slot]!.values();
    let left = this.#sets[slot]!.size;
    this.#sets[slot] = new Set();
    while (left > 0) {
      const capacity = Math.min(left, MAX_BATCH_ROWS);
      const builder = new ColumnBuilder(capacity, this.type);
      let bytes = 0;
      while (builder.rows < capacity && bytes < PART_BYTES) {
        const key = keys.next().value!;
        builder.appendValue(valueOfKey(key), 1);
        bytes += keyBytes(key);
      }
      this.#held -= bytes;
      left -= builder.rows;
      yield { rows: builder.rows, columns: [builder.finish()] };
    }
  }

  /** Adds values that are not in the slot's set, and will not come again. */
  addUnique(slot: number, { rows, columns }: Batch): void {
    this.#plain.add(slot, columns[0]!, { ts: NO_DOUBLES, from: 0, to: rows }, 0);
  }

  #addPart(slot: number, part: SetPart): void {
    if (this.parts.get(slot)?.push(part) === undefined) this.parts.set(slot, [part]);
    this.#held += PLACE_BYTES;
  }

  #counts(sets: readonly ReadonlySet<Key>[]): Vector {
    const spilled = this.#plain.result(sets.length);
    const data = Float64Array.from(sets, ({ size }, slot) => size + Number(valueOf(spilled, slot)));
    return { kind: 'f64', data, nullCount: 0 };
  }

  #aggregated(sets: readonly ReadonlySet<Key>[]): Vector {
    const rows = sets.reduce((total, set) => total + set.size, 0);
    const builder = new ColumnBuilder(rows, this.type);
    for (const set of sets) for (const key of set) builder.appendValue(valueOfKey(key), 1);
    const values = builder.finish();
    const range = { ts: NO_DOUBLES, from: 0, to: 0 };
    sets.forEach(({ size }, slot) => {
      range.from = range.to;
      range.to += size;
      if (size > 0) this.#plain.add(slot, values, range, 0);
    });
    return this.#plain.result(sets.length);
  }
}

export const countDistinct: FunctionDefinition = {
  name: 'count distinct',
  isSelector: false,
  family: 'aggregate',
  isExpandable: false,
  parameters: [],
  onSupertables: 'yes',
  order: 'any',
  seesNull: false,
  ofNoRows: 0,
  carries: false,
  splits: 'distinct',
  ranked: 'distinct',
  doc: {
    usage: 'count(distinct x)',
    description:
      'Exact number of distinct values of a column, tag or expression. Holds each value in memory or on disk; `hyperloglog` does not.',
    statistics: 'none',
    example: 'select count(distinct s), count(distinct tbname) from st',
  },
  partialColumns: 1,
  accepts: () => true,
  result: () => ({ type: SqlType.BIGINT, bytes: 8 }),
  create: (call) => new Distinct(call, count),
};

/** The form of a function, which must ignore times, that takes each value once. */
function ofDistinct(plain: FunctionDefinition): FunctionDefinition {
  return {
    ...countDistinct,
    name: `${plain.name} distinct`,
    ofNoRows: plain.ofNoRows,
    ranked: undefined,
    doc: { ...plain.doc, statistics: 'none' },
    accepts: (type, isTime) => plain.accepts(type, isTime),
    result: (type, bytes) => plain.result(type, bytes),
    create: (call) => new Distinct(call, plain),
  };
}

export const sumDistinct = ofDistinct(sum);
export const avgDistinct = ofDistinct(avg);
