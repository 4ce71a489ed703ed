/**
 * `string_agg`. The input is a `keyed text`, and the parameters are the bytes of the separator. Each
 * slot keeps its values until the result sorts them: by their keys, then by time, then by text.
 */
import { invalidOperation, SqlType, type Vector } from '@tdnode/common';
import type { FunctionCall } from '@tdnode/contracts';
import type { Aggregator, FunctionDefinition, RowRange } from './aggregator.ts';
import { isNull, stringVector } from './cells.ts';

/** The bytes that give the length of a keyed text. */
export const LENGTH_BYTES = 4;
/** Two results can be concatenated within the limit of expressions. */
const MAX_BYTES = 32_000;
const MAX_SEPARATOR_BYTES = 256;
/** The estimated size of an entry, besides its strings. */
const ENTRY_BYTES = 128;

/** Strings are bytes in latin1. */
type Entry = readonly [key: string, time: number, text: string];

interface List {
  /** By text if the values are distinct, and otherwise by number. */
  readonly entries: Map<string | number, Entry>;
  /** The length of the result. */
  bytes: number;
}

class StringAgg implements Aggregator {
  readonly #separator: string;
  readonly #isDistinct: boolean;
  readonly #lists = new Map<number, List>();
  #held = 0;

  constructor({ parameters }: FunctionCall, isDistinct: boolean) {
    this.#separator = Buffer.from(parameters).toString('latin1');
    this.#isDistinct = isDistinct;
  }

  grow(): void {
    // A list is created with its first value.
  }

  add(slot: number, input: Vector, { ts, from, to }: RowRange): void {
    if (input.kind !== 'str') return;
    const bytes = Buffer.from(input.bytes.buffer, input.bytes.byteOffset, input.bytes.length);
    for (let row = from; row < to; row++) {
      if (isNull(input, row)) continue;
      const start = input.offsets[row]! + LENGTH_BYTES;
      const end = start + bytes.readUInt32LE(input.offsets[row]);
      const key = bytes.toString('latin1', end, input.offsets[row + 1]);
      const time = Number.isFinite(ts[row]) ? ts[row]! : -Number.MAX_VALUE;
      this.#insert(slot, [key, time, bytes.toString('latin1', start, end)]);
    }
  }

  #insert(slot: number, entry: Entry): void {
    let list = this.#lists.get(slot);
    if (list === undefined)
      this.#lists.set(slot, (list = { entries: new Map(), bytes: -this.#separator.length }));
    const [key, , text] = entry;
    const id = this.#isDistinct ? text : list.entries.size;
    const known = list.entries.get(id);
    if (known === undefined || compareEntries(entry, known) < 0) list.entries.set(id, entry);
    if (known !== undefined) return;
    this.#held += ENTRY_BYTES + key.length + text.length + this.#separator.length;
    list.bytes += this.#separator.length + text.length;
    if (list.bytes > MAX_BYTES)
      throw invalidOperation(
        'string_agg out of range',
        `the result of string_agg exceeds ${MAX_BYTES} bytes: use distinct, or smaller groups`,
      );
  }

  addStats(): boolean {
    return false;
  }

  partial(slots: number): Vector[] {
    return [this.#column(slots, (entries) => JSON.stringify(entries))];
  }

  merge(slot: number, [states]: readonly Vector[], row: number): boolean {
    if (states?.kind !== 'str' || isNull(states, row)) return false;
    const json = Buffer.from(states.bytes.subarray(states.offsets[row], states.offsets[row + 1]));
    for (const entry of JSON.parse(json.toString('latin1')) as Entry[]) this.#insert(slot, entry);
    return false;
  }

  hasResult(slot: number): boolean {
    return this.#lists.has(slot);
  }

  result(slots: number): Vector {
    return this.#column(slots, (entries) =>
      entries
        .sort(compareEntries)
        .map(([, , text]) => text)
        .join(this.#separator),
    );
  }

  #column(slots: number, print: (entries: Entry[]) => string): Vector {
    const values = Array.from({ length: slots }, (_, slot) => {
      const list = this.#lists.get(slot);
      return list && Buffer.from(print([...list.entries.values()]), 'latin1');
    });
    return stringVector(values, slots);
  }

  heldBytes(): number {
    return this.#held;
  }
}

function compareEntries(a: Entry, b: Entry): number {
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return a[i]! < b[i]! ? -1 : 1;
  return 0;
}

export const stringAgg: FunctionDefinition = {
  name: 'string_agg',
  isSelector: false,
  family: 'aggregate',
  isExpandable: false,
  packs: 'keyed text',
  parameters: ['text'],
  optional: 1,
  parse([separator = ',']) {
    if (typeof separator === 'string' && Buffer.byteLength(separator) <= MAX_SEPARATOR_BYTES)
      return [...Buffer.from(separator)];
    throw invalidOperation(
      'invalid parameters',
      `the separator must be a string of at most ${MAX_SEPARATOR_BYTES} bytes, not ${separator}`,
    );
  },
  onSupertables: 'yes',
  order: 'given',
  seesNull: false,
  ofNoRows: null,
  carries: false,
  splits: 'no',
  doc: {
    usage: "string_agg([distinct] x[, 'separator'] [order by keys])",
    description:
      'The non-NULL values as one string, by default in time order and separated by commas. A result of more than 32,000 bytes is an error.',
    statistics: 'none',
    example: "select string_agg(a), string_agg(distinct s, ' ' order by s desc) from t1",
  },
  partialColumns: 1,
  accepts: (type) => type !== SqlType.VARBINARY,
  result: (type) => ({ type: type === SqlType.NCHAR ? type : SqlType.BINARY, bytes: MAX_BYTES }),
  create: (call) => new StringAgg(call, false),
};

export const stringAggDistinct: FunctionDefinition = {
  ...stringAgg,
  name: 'string_agg distinct',
  create: (call) => new StringAgg(call, true),
};
