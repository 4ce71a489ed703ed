import type { Vector } from '@tdnode/common';
import type { FunctionCall } from '@tdnode/contracts';
import { expect, test } from 'vitest';
import type { Aggregator, FunctionDefinition, RowRange } from './aggregator.ts';
import { irate } from './irate.ts';
import { rate } from './rate.ts';
import { twa } from './twa.ts';

const ts = Float64Array.of(1000, 2000, 3000, 4000, 5000);
const values: Vector = { kind: 'f64', data: Float64Array.of(10, 30, NaN, 4, 6), nullCount: 1 };

/** Slot 0 has the rows `[from, to)`, and slot 1 has none. */
function aggregated(definition: FunctionDefinition, from: number, to: number): Aggregator {
  const aggregator = definition.create({ ticksPerSecond: 1000 } as FunctionCall);
  aggregator.grow(2);
  aggregator.add(0, values, { ts, from, to } as RowRange, 0);
  return aggregator;
}

function rowOf(vectors: readonly Vector[], row: number): unknown[] {
  return vectors.map((vector) => vector.kind === 'f64' && vector.data[row]);
}

const CASES = [
  { definition: rate, state: [1000, 10, 5000, 6, 30], empty: [NaN, NaN, NaN, NaN, 0] },
  { definition: twa, state: [1000, 10, 5000, 6, 59_000], empty: [NaN, NaN, NaN, NaN, 0] },
  { definition: irate, state: [1000, 5000, 6, 4000, 4], empty: [NaN, NaN, NaN, NaN, NaN] },
];

test.each(CASES)('$definition.name sends its state in the released order', (expected) => {
  const partial = aggregated(expected.definition, 0, ts.length).partial(2, false);
  expect(rowOf(partial, 0)).toEqual(expected.state);
  expect(rowOf(partial, 1)).toEqual(expected.empty);
});

test.each(CASES)('$definition.name merges two parts in either order', ({ definition, state }) => {
  for (let cut = 0; cut <= ts.length; cut++) {
    const parts = [aggregated(definition, 0, cut), aggregated(definition, cut, ts.length)];
    for (const ordered of [parts, parts.toReversed()]) {
      const total = aggregated(definition, 0, 0);
      for (const part of ordered) total.merge(0, part.partial(1, false), 0);
      expect(rowOf(total.partial(1, false), 0)).toEqual(state);
      expect([total.hasResult(0), total.hasResult(1)]).toEqual([true, false]);
    }
  }
});
