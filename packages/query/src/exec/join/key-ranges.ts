import { SqlType, type Batch, type TagValue } from '@tdnode/common';
import { valueOf } from '../../functions/cells.ts';
import { sameRowsEnd } from '../../operators/vectors.ts';
import type { PlanColumn } from '../../types/metadata.ts';

type Value = NonNullable<TagValue>;

/** The least and the greatest value of each key among some rows, to rule out that they match others. */
export class KeyRanges {
  /** Undefined for a key of which nothing is known. */
  readonly #ranges: ({ low: Value; high: Value } | undefined)[];

  constructor(batches: readonly Batch[], keys: readonly number[], columns: readonly PlanColumn[]) {
    this.#ranges = keys.map((at) =>
      columns[at]!.type === SqlType.JSON ? undefined : rangeOf(batches, at),
    );
  }

  overlaps(other: KeyRanges): boolean {
    return this.#ranges.every((own, key) => {
      const range = other.#ranges[key];
      return !own || !range || !(isLess(own.high, range.low) || isLess(range.high, own.low));
    });
  }
}

function rangeOf(batches: readonly Batch[], at: number): { low: Value; high: Value } | undefined {
  let range: { low: Value; high: Value } | undefined;
  for (const { rows, columns } of batches) {
    const vectors = [columns[at]!];
    for (let row = 0; row < rows; row = sameRowsEnd(vectors, row, rows)) {
      const value = valueOf(vectors[0]!, row);
      if (value === null) continue;
      range ??= { low: value, high: value };
      if (isLess(value, range.low)) range.low = value;
      else if (isLess(range.high, value)) range.high = value;
    }
  }
  return range && { low: copied(range.low), high: copied(range.high) };
}

/** A string is a view, which would keep its batch in memory. */
function copied(value: Value): Value {
  return value instanceof Uint8Array ? Uint8Array.from(value) : value;
}

function isLess(a: Value, b: Value): boolean {
  if (a instanceof Uint8Array && b instanceof Uint8Array) return Buffer.compare(a, b) < 0;
  return (a as number | bigint) < (b as number | bigint);
}
