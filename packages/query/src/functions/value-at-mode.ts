/**
 * A value of the latest row that has the most frequent value of another column. Its input is packed
 * as in `row-value.ts`, with that column as the only sort key, so a tie is decided as in `mode`.
 */
import type { StrVector, Vector } from '@tdnode/common';
import type { FunctionCall } from '@tdnode/contracts';
import type { Aggregator, FunctionDefinition, RowRange } from './aggregator.ts';
import { isNull, stringVector, valueOf } from './cells.ts';
import { keysAt, unpacked, valueAtFirst } from './row-value.ts';
import { keyBytes, keyOf } from './value-key.ts';

/** The rows of one key: their number, and the time and the packed bytes, in latin1, of the latest. */
type Tally = [count: number, time: number, packed: string];

class ValueAtMode implements Aggregator {
  readonly #call: FunctionCall;
  readonly #tallies: Map<string, Tally>[] = [];
  #held = 0;

  constructor(call: FunctionCall) {
    this.#call = call;
  }

  grow(slots: number): void {
    while (this.#tallies.length < slots) this.#tallies.push(new Map());
  }

  add(slot: number, input: Vector, { ts, from, to }: RowRange): void {
    const { bytes, offsets } = input as StrVector;
    for (let i = from; i < to; i++) {
      if (isNull(input, i)) continue;
      const row = bytes.subarray(offsets[i], offsets[i + 1]);
      const packed = keyOf(row) as string;
      this.#count(slot, packed.slice(keysAt(row, 0)), [1, ts[i]!, packed]);
    }
  }

  addStats(): boolean {
    return false;
  }

  partial(slots: number): Vector[] {
    const states = this.#tallies
      .slice(0, slots)
      .map((tallies) => Buffer.from(JSON.stringify([...tallies])));
    return [stringVector(states, slots)];
  }

  merge(slot: number, [states]: readonly Vector[], row: number): boolean {
    const text = Buffer.from(valueOf(states!, row) as Uint8Array).toString();
    for (const [key, tally] of JSON.parse(text) as [string, Tally][]) this.#count(slot, key, tally);
    return false;
  }

  hasResult(slot: number): boolean {
    return this.#tallies[slot]!.size > 0;
  }

  result(slots: number): Vector {
    const rows = this.#tallies.slice(0, slots).map(rowOfMode);
    return unpacked(stringVector(rows, slots), slots, this.#call);
  }

  heldBytes(): number {
    return this.#held;
  }

  #count(slot: number, key: string, added: Tally): void {
    const tallies = this.#tallies[slot]!;
    const known = tallies.get(key);
    if (known === undefined) {
      this.#held += keyBytes(key) + keyBytes(added[2]);
      tallies.set(key, added);
      return;
    }
    const [, time, packed] = added[1] >= known[1] ? added : known;
    tallies.set(key, [known[0] + added[0], time, packed]);
  }
}

function rowOfMode(tallies: ReadonlyMap<string, Tally>): Uint8Array | undefined {
  let best: { readonly key: string; readonly count: number; readonly packed: string } | undefined;
  for (const [key, [count, , packed]] of tallies)
    if (best === undefined || count > best.count || (count === best.count && key < best.key))
      best = { key, count, packed };
  return best && Buffer.from(best.packed, 'latin1');
}

/**
 * The function that computes a column which is selected beside `mode`, as `b` is in
 * `select mode(a), b`.
 */
export const valueAtMode: FunctionDefinition = {
  ...valueAtFirst,
  name: 'value at mode',
  order: 'given',
  partialColumns: 1,
  create: (call) => new ValueAtMode(call),
};
