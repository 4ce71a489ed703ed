/**
 * `mode(column)`: the most frequent value, or the smallest one in a tie. The state is a count per
 * value.
 */
import type { CodedColumn, SqlType, Vector } from '@tdnode/common';
import { ColumnBuilder } from '../column-builder.ts';
import type { Aggregator, FunctionDefinition, RowRange, RowSlots } from './aggregator.ts';
import { stringVector, valueOf } from './cells.ts';
import { NO_INTS, scratchInts } from './short-arrays.ts';
import {
  keyBytes,
  keyOf,
  decodeKey,
  valueOfKey,
  encodeKey,
  jsonOfKeys,
  type Key,
} from './value-key.ts';

type Choice = (counts: ReadonlyMap<Key, number>) => Key | undefined;

/** The rows of a block by slot and code. */
let blockCounts = NO_INTS;

/** Counts each value, and chooses one of them at the end. */
export class ValueCounts implements Aggregator {
  readonly #choose: Choice;
  readonly #type: SqlType;
  readonly #counts: Map<Key, number>[] = [];
  #held = 0;

  constructor(type: SqlType, choose: Choice) {
    this.#type = type;
    this.#choose = choose;
  }

  grow(slots: number): void {
    while (this.#counts.length < slots) this.#counts.push(new Map());
  }

  add(slot: number, input: Vector, { from, to }: RowRange): void {
    for (let row = from; row < to; row++) {
      const key = keyAt(input, row);
      if (key !== null) this.#count(slot, key, 1);
    }
  }

  addCoded(input: CodedColumn, rows: RowSlots): void {
    const { values, size, codes } = input;
    const { slots, from, to } = rows;
    let first = slots[from]!;
    let last = first;
    for (let row = from; row < to; row++) {
      first = Math.min(first, slots[row]!);
      last = Math.max(last, slots[row]!);
    }
    const cells = (last - first + 1) * size;
    // Each key is made once, and only if some row has it.
    const keys: (Key | null | undefined)[] = [];
    keys.length = size;
    const add = (slot: number, code: number, times: number): void => {
      const key = (keys[code] ??= keyAt(values, code));
      if (key !== null) this.#count(slot, key, times);
    };
    // With more pairs of slot and code than rows, few rows would share a counter, so add them
    // directly.
    if (cells > to - from) {
      for (let row = from; row < to; row++) add(slots[row]!, codes[row]!, 1);
      return;
    }
    const counts = (blockCounts = scratchInts(blockCounts, cells)).fill(0, 0, cells);
    for (let row = from; row < to; row++) counts[(slots[row]! - first) * size + codes[row]!]!++;
    for (let cell = 0; cell < cells; cell++)
      if (counts[cell]! > 0) add(first + Math.floor(cell / size), cell % size, counts[cell]!);
  }

  #count(slot: number, key: Key, times: number): void {
    const counts = this.#counts[slot]!;
    const before = counts.get(key);
    if (before === undefined) this.#held += keyBytes(key);
    counts.set(key, (before ?? 0) + times);
  }

  addStats(): boolean {
    return false;
  }

  partial(slots: number): Vector[] {
    const states = this.#counts.slice(0, slots).map((counts) => {
      const entries = Array.from(counts, ([key, count]) => [encodeKey(key), count]);
      return jsonOfKeys(entries, counts);
    });
    return [stringVector(states, slots)];
  }

  merge(slot: number, partial: readonly Vector[], row: number): boolean {
    const [states] = partial;
    if (states?.kind !== 'str') return false;
    const bytes = states.bytes.subarray(states.offsets[row], states.offsets[row + 1]);
    const entries = JSON.parse(Buffer.from(bytes).toString()) as [number | string, number][];
    for (const [key, count] of entries) this.#count(slot, decodeKey(key), count);
    return false;
  }

  hasResult(slot: number): boolean {
    return this.#counts[slot]!.size > 0;
  }

  result(slots: number): Vector {
    const builder = new ColumnBuilder(slots, this.#type);
    for (let slot = 0; slot < slots; slot++) {
      const key = this.#choose(this.#counts[slot]!);
      builder.appendValue(key === undefined ? null : valueOfKey(key), 1);
    }
    return builder.finish();
  }

  heldBytes(): number {
    return this.#held;
  }
}

function keyAt(vector: Vector, row: number): Key | null {
  const value = valueOf(vector, row);
  return value === null ? null : keyOf(value);
}

function mostFrequent(counts: ReadonlyMap<Key, number>): Key | undefined {
  let best: Key | undefined;
  let most = 0;
  for (const [key, count] of counts) {
    if (count < most || (count === most && best !== undefined && key > best)) continue;
    best = key;
    most = count;
  }
  return best;
}

export const mode: FunctionDefinition = {
  name: 'mode',
  isSelector: false,
  family: 'aggregate',
  isExpandable: false,
  parameters: [],
  onSupertables: 'yes',
  order: 'given',
  seesNull: false,
  ofNoRows: null,
  carries: true,
  splits: 'no',
  doc: {
    usage: 'mode(column), mode() within group (order by column)',
    description:
      'Most frequent value; the smallest one in a tie. Columns beside it are those of its latest row.',
    statistics: 'none',
    example: 'select mode(s) from st',
  },
  partialColumns: 1,
  accepts: () => true,
  result: (type, bytes) => ({ type, bytes }),
  create: ({ type }) => new ValueCounts(type, mostFrequent),
};
