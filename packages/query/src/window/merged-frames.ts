import type { Vector } from '@tdnode/common';
import type { Aggregator, RowRange } from '../functions/aggregator.ts';
import type { Frames } from './frames.ts';

/** Slots that are worked on between two yield points. */
const STEP_SLOTS = 16_384;

/**
 * Aggregates frames in logarithmic time each, from a segment tree of partial states. A node of level
 * `k` covers 2ᵏ rows, and a frame takes at most two nodes of a level, so the levels are built and used
 * one at a time. The states must have a fixed size. Yields at each yield point.
 */
export function* mergedFrames(
  create: () => Aggregator,
  input: Vector,
  range: RowRange,
  frames: Frames,
): Generator<void, Vector> {
  const rows = frames.from.length;
  const withSlots = (slots: number): Aggregator => {
    const aggregator = create();
    aggregator.grow(slots);
    return aggregator;
  };
  const results = withSlots(rows);
  let level = withSlots(rows);
  yield* inSteps(rows, (row) => {
    range.from = row;
    range.to = row + 1;
    level.add(row, input, range, 0);
  });
  // The nodes of the current level that each frame still lacks.
  const [from, to] = [frames.from.slice(), frames.to.slice()];
  for (let nodes = rows; from.some((first, row) => first < to[row]!); nodes >>= 1) {
    const states = level.partial(nodes, true);
    yield* inSteps(rows, (row) => {
      if (from[row]! >= to[row]!) return;
      if (from[row]! % 2 === 1) results.merge(row, states, from[row]!++, 0);
      if (to[row]! % 2 === 1) results.merge(row, states, --to[row]!, 0);
      from[row]! >>= 1;
      to[row]! >>= 1;
    });
    const parents = (level = withSlots(nodes >> 1));
    yield* inSteps(nodes & ~1, (node) => void parents.merge(node >> 1, states, node, 0));
  }
  results.settle?.();
  return results.result(rows);
}

function* inSteps(count: number, work: (slot: number) => void): Generator<void> {
  for (let slot = 0; slot < count;) {
    yield;
    for (const end = Math.min(count, slot + STEP_SLOTS); slot < end; slot++) work(slot);
  }
}
