/**
 * `histogram(column, kind, bins, normalized)`: counts the values between adjacent edges, and
 * returns one JSON row per bin. The call's parameters are the `normalized` flag followed by the
 * edges in ascending order.
 */
import { SqlType, invalidOperation, type Vector } from '@tdnode/common';
import type { FunctionCall } from '@tdnode/contracts';
import type { Aggregator, FunctionDefinition, RowRange } from './aggregator.ts';
import { stringVector } from './cells.ts';
import { asNumbers } from './ranges.ts';
import { isNumeric } from './types.ts';

/** The most bins, and the width of a result row in bytes. */
const MAX_BINS = 1000;
const LINE_BYTES = 128;

class Histogram implements Aggregator {
  readonly #edges: readonly number[];
  readonly #isNormalized: boolean;
  readonly #counts: Float64Array[] = [];

  constructor({ parameters: [normalized, ...edges] }: FunctionCall) {
    this.#isNormalized = normalized === 1;
    this.#edges = edges;
  }

  grow(slots: number): void {
    while (this.#counts.length < slots) this.#counts.push(new Float64Array(this.#edges.length - 1));
  }

  add(slot: number, input: Vector, { from, to }: RowRange): void {
    const counts = this.#counts[slot]!;
    const edges = this.#edges;
    const data = asNumbers(input, from, to);
    for (let i = from; i < to; i++) {
      const value = data[i]!;
      if (!(value > edges[0]! && value <= edges.at(-1)!)) continue;
      let low = 0;
      let high = counts.length - 1;
      while (low < high) {
        const middle = (low + high) >> 1;
        if (value <= edges[middle + 1]!) high = middle;
        else low = middle + 1;
      }
      counts[low]!++;
    }
  }

  addStats(): boolean {
    return false;
  }

  partial(slots: number): Vector[] {
    const data = Float64Array.from(this.#counts.slice(0, slots).flatMap((counts) => [...counts]));
    return [{ kind: 'f64', data, nullCount: 0 }, this.#bins(slots)];
  }

  #bins(slots: number): Vector {
    const bins = this.#edges.length - 1;
    const data = Float64Array.from({ length: slots * bins }, (_, i) => i % bins);
    return { kind: 'f64', data, nullCount: 0 };
  }

  merge(slot: number, partial: readonly Vector[], row: number): boolean {
    const [counts, bins] = partial;
    if (counts?.kind === 'f64' && bins?.kind === 'f64')
      this.#counts[slot]![bins.data[row]!]! += counts.data[row]!;
    return false;
  }

  hasResult(): boolean {
    return true;
  }

  result(slots: number): Vector {
    const lines = this.#counts.slice(0, slots).flatMap((counts) => {
      const all = this.#isNormalized ? counts.reduce((a, b) => a + b, 0) : 1;
      return Array.from(counts, (count, i) => this.#line(i, all === 0 ? 0 : count / all));
    });
    return stringVector(lines, lines.length);
  }

  entrySlots(slots: number): Uint32Array {
    const bins = this.#edges.length - 1;
    return Uint32Array.from({ length: slots * bins }, (_, i) => Math.floor(i / bins));
  }

  heldBytes(): number {
    return this.#counts.length * (this.#edges.length - 1) * 8;
  }

  #line(bin: number, count: number): Uint8Array {
    const text = (edge: number): string =>
      Number.isFinite(edge) ? String(edge) : edge > 0 ? '"inf"' : '"-inf"';
    const [lower, upper] = [text(this.#edges[bin]!), text(this.#edges[bin + 1]!)];
    return Buffer.from(`{"lower_bin":${lower}, "upper_bin":${upper}, "count":${count}}`);
  }
}

function refuse(why: string): never {
  throw invalidOperation('invalid parameters', why);
}

/** Converts a JSON description of bins to their edges. */
function edgesOf(kind: string | number, description: string | number): number[] {
  let read: unknown;
  try {
    read = JSON.parse(String(description));
  } catch {
    return refuse(`the bins must be JSON: ${description}`);
  }
  if (kind === 'user_input') return Array.isArray(read) ? read.map(Number) : refuse('[1, 3, 5]');
  const { start, width, factor, count, infinity } = (read ?? {}) as {
    readonly [name: string]: unknown;
  };
  const [first, bins] = [Number(start), Math.trunc(Number(count))];
  if (!(bins >= 1 && bins <= MAX_BINS)) refuse(`count must be from 1 to ${MAX_BINS}`);
  const step = Number(kind === 'linear_bin' ? width : factor);
  if (kind !== 'linear_bin' && kind !== 'log_bin')
    refuse("'user_input', 'linear_bin' or 'log_bin'");
  const edges = Array.from({ length: bins + 1 }, (_, i) =>
    kind === 'linear_bin' ? first + i * step : first * step ** i,
  );
  // They are descending if the width is negative or the factor is below 1.
  edges.sort((a, b) => a - b);
  return infinity === true ? [-Infinity, ...edges, Infinity] : edges;
}

export const histogram: FunctionDefinition = {
  name: 'histogram',
  isSelector: false,
  family: 'entries',
  isExpandable: false,
  parameters: ['text', 'text', 'flag'],
  optional: 1,
  parse([kind = '', description = '', normalized = 0]) {
    const edges = edgesOf(typeof kind === 'string' ? kind.toLowerCase() : kind, description);
    const isAscending = edges.every((edge, i) => i === 0 || edge > edges[i - 1]!);
    if (edges.length < 2 || edges.length > MAX_BINS + 3 || !isAscending)
      refuse('at least two edges are required, in ascending order');
    if (normalized !== 0 && normalized !== 1) refuse('normalized must be 0 or 1');
    return [normalized, ...edges];
  },
  onSupertables: 'yes',
  order: 'any',
  seesNull: false,
  ofNoRows: null,
  carries: false,
  splits: 'no',
  doc: {
    usage: "histogram(column, 'user_input', '[1, 3, 5]', 0)",
    description:
      'Count of values per bin (lower, upper], one JSON row per bin. A last argument of 1 returns fractions. `linear_bin` takes `{"start": 0, "width": 5, "count": 3, "infinity": true}`; `log_bin` takes `factor` instead of `width`; `infinity` adds a bin at each end. Must be selected alone.',
    statistics: 'none',
    example: "select histogram(a, 'user_input', '[0, 2, 10]', 0) from t1",
  },
  partialColumns: 2,
  accepts: isNumeric,
  result: () => ({ type: SqlType.BINARY, bytes: LINE_BYTES }),
  create: (call) => new Histogram(call),
};
