/**
 * The state of `unique`, `tail` and `sample`: a subset of each slot's rows, with value, time and
 * origin. A `RowRule` chooses them: the rows of lowest rank are kept, and for `unique` one row per
 * value.
 */
import type { SqlType, TagValue, Vector } from '@tdnode/common';
import type { FunctionCall } from '@tdnode/contracts';
import { ColumnBuilder } from '../column-builder.ts';
import type { Aggregator, FunctionDefinition, RowRange } from './aggregator.ts';
import { valueOf } from './cells.ts';
import { keyOf, type Key } from './value-key.ts';

interface Row {
  readonly value: TagValue;
  readonly time: number;
  readonly origin: number;
  readonly rank: number;
}

export interface RowRule {
  /** The most rows kept per slot; Infinity keeps all. */
  readonly maxRows: number;
  /** The number of leading kept rows that are omitted from the result. */
  readonly skipped: number;
  /** Lower ranks are preferred. */
  readonly rank: (time: number, value: TagValue) => number;
  /** Keep one row per value, that of the lowest rank. */
  readonly isDistinct: boolean;
  readonly takesNull: boolean;
  /** A NULL is kept only while its slot has no other row. It must rank last. */
  readonly isNullLastResort?: true;
}

/** Estimated size of a kept row. A string adds its length twice, as value and as key. */
const ROW_BYTES = 120;

function bytesOf(value: TagValue): number {
  return ROW_BYTES + (value instanceof Uint8Array ? 2 * value.length : 0);
}

class RowList implements Aggregator {
  readonly #type: SqlType;
  readonly #rule: RowRule;
  /** Ascending by rank. */
  readonly #rows: Row[][] = [];
  readonly #byValue: Map<Key | null, Row>[] = [];
  #held = 0;

  constructor(call: FunctionCall, rule: RowRule) {
    this.#type = call.type;
    this.#rule = rule;
  }

  grow(slots: number): void {
    while (this.#rows.length < slots) {
      this.#rows.push([]);
      this.#byValue.push(new Map());
    }
  }

  add(slot: number, input: Vector, { ts, from, to }: RowRange, origin: number): void {
    for (let i = from; i < to; i++) this.#insert(slot, valueOf(input, i), ts[i]!, origin);
  }

  addStats(): boolean {
    return false;
  }

  partial(slots: number): Vector[] {
    return [this.result(slots), { kind: 'f64', data: this.times(slots), nullCount: 0 }];
  }

  merge(slot: number, partial: readonly Vector[], row: number, origin: number): boolean {
    const [values, times] = partial;
    if (times?.kind !== 'f64') return false;
    return this.#insert(slot, valueOf(values!, row), times.data[row]!, origin);
  }

  settle(): void {
    if (this.#rule.skipped > 0) for (const rows of this.#rows) rows.splice(0, this.#rule.skipped);
  }

  hasResult(slot: number): boolean {
    return this.#rows[slot]!.length > 0 || this.#byValue[slot]!.size > 0;
  }

  result(slots: number): Vector {
    const all = this.#all(slots);
    const builder = new ColumnBuilder(all.length, this.#type);
    for (const { value } of all) builder.appendValue(value, 1);
    return builder.finish();
  }

  entrySlots(slots: number): Uint32Array {
    const all: number[] = [];
    for (let slot = 0; slot < slots; slot++) for (const _ of this.#list(slot)) all.push(slot);
    return Uint32Array.from(all);
  }

  times(slots: number): Float64Array {
    return Float64Array.from(this.#all(slots), ({ time }) => time);
  }

  origins(slots: number): Int32Array {
    return Int32Array.from(this.#all(slots), ({ origin }) => origin);
  }

  heldBytes(): number {
    return this.#held;
  }

  #list(slot: number): readonly Row[] {
    if (!this.#rule.isDistinct) return this.#rows[slot]!;
    return [...this.#byValue[slot]!.values()].sort((a, b) => a.rank - b.rank);
  }

  #all(slots: number): Row[] {
    return Array.from({ length: slots }, (_, slot) => this.#list(slot)).flat();
  }

  /** Returns whether the row is kept, at least until a better one evicts it. */
  #insert(slot: number, value: TagValue, time: number, origin: number): boolean {
    const { maxRows, rank, isDistinct, takesNull, isNullLastResort } = this.#rule;
    if (value === null && !takesNull) return false;
    const rowRank = rank(time, value);
    if (isDistinct) {
      const key = value === null ? null : keyOf(value);
      const rows = this.#byValue[slot]!;
      const known = rows.get(key);
      if (known !== undefined && known.rank <= rowRank) return false;
      if (known === undefined) this.#held += bytesOf(value);
      rows.set(key, { value: copied(value), time, origin, rank: rowRank });
      return true;
    }
    const rows = this.#rows[slot]!;
    const isLastResort = isNullLastResort === true && (value === null || rows[0]?.value === null);
    if (rows.length >= (isLastResort ? 1 : maxRows)) {
      if (rows.at(-1)!.rank <= rowRank) return false;
      this.#held -= bytesOf(rows.pop()!.value);
    }
    this.#held += bytesOf(value);
    let at = rows.length;
    while (at > 0 && rows[at - 1]!.rank > rowRank) at--;
    rows.splice(at, 0, { value: copied(value), time, origin, rank: rowRank });
    return true;
  }
}

function copied(value: TagValue): TagValue {
  return value instanceof Uint8Array ? value.slice() : value;
}

/** Defines a function that returns a subset of the rows. */
export function rowListFunction(
  parts: Pick<FunctionDefinition, 'name' | 'parameters' | 'optional' | 'order' | 'seesNull'> & {
    readonly doc: Omit<FunctionDefinition['doc'], 'statistics'>;
    readonly rule: (parameters: readonly number[]) => RowRule;
  },
): FunctionDefinition {
  const { name, parameters, optional = 0, order, seesNull, doc, rule } = parts;
  return {
    name,
    isSelector: true,
    family: 'entries',
    isExpandable: false,
    parameters,
    optional,
    onSupertables: 'yes',
    order,
    seesNull,
    ofNoRows: null,
    carries: false,
    splits: 'no',
    doc: { ...doc, statistics: 'none' },
    partialColumns: 2,
    accepts: (_, isTime) => !isTime,
    result: (type, bytes) => ({ type, bytes }),
    create: (call) => new RowList(call, rule(call.parameters)),
  };
}
