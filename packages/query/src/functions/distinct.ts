/** `count`, `sum` and `avg` of the distinct non-NULL values, from one set per slot. */
import { SqlType } from '@tdnode/common';
import type { Vector } from '@tdnode/common';
import { ColumnBuilder } from '../column-builder.ts';
import type { Aggregator, FunctionDefinition, RowRange } from './aggregator.ts';
import { avg } from './avg.ts';
import { stringVector, valueOf } from './cells.ts';
import { sum } from './sum.ts';
import { keyBytes, keyOf, decodeKey, encodeKey, valueOfKey } from './value-key.ts';
import type { Key } from './value-key.ts';

/** The result of each set. */
type Finish = (sets: readonly ReadonlySet<Key>[]) => Vector;

class Distinct implements Aggregator {
  readonly #finish: Finish;
  readonly #sets: Set<Key>[] = [];
  #held = 0;

  constructor(finish: Finish) {
    this.#finish = finish;
  }

  grow(slots: number): void {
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
    const states = this.#sets
      .slice(0, slots)
      .map((set) => Buffer.from(JSON.stringify(Array.from(set, encodeKey))));
    return [stringVector(states, slots)];
  }

  merge(slot: number, partial: readonly Vector[], row: number): boolean {
    const [states] = partial;
    if (states?.kind !== 'str') return false;
    const bytes = states.bytes.subarray(states.offsets[row], states.offsets[row + 1]);
    const values = JSON.parse(Buffer.from(bytes).toString()) as (number | string)[];
    for (const value of values) this.#insert(this.#sets[slot]!, decodeKey(value));
    return false;
  }

  hasResult(slot: number): boolean {
    return this.#sets[slot]!.size > 0;
  }

  result(slots: number): Vector {
    return this.#finish(this.#sets.slice(0, slots));
  }

  heldBytes(): number {
    return this.#held;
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
      'Exact number of distinct values of a column, tag or expression. Holds each value in memory; `hyperloglog` does not.',
    statistics: 'none',
    example: 'select count(distinct s), count(distinct tbname) from st',
  },
  partialColumns: 1,
  accepts: () => true,
  result: () => ({ type: SqlType.BIGINT, bytes: 8 }),
  create: () =>
    new Distinct((sets) => ({
      kind: 'f64',
      data: Float64Array.from(sets, (set) => set.size),
      nullCount: 0,
    })),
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
    create: (call) =>
      new Distinct((sets) => {
        const builder = new ColumnBuilder(
          sets.reduce((rows, set) => rows + set.size, 0),
          call.type,
        );
        for (const set of sets) for (const key of set) builder.appendValue(valueOfKey(key), 1);
        const values = builder.finish();
        const aggregator = plain.create(call);
        aggregator.grow(sets.length);
        const range = { ts: new Float64Array(0), from: 0, to: 0 };
        sets.forEach(({ size }, slot) => {
          range.from = range.to;
          range.to += size;
          if (size > 0) aggregator.add(slot, values, range, 0);
        });
        return aggregator.result(sets.length);
      }),
  };
}

export const sumDistinct = ofDistinct(sum);
export const avgDistinct = ofDistinct(avg);
