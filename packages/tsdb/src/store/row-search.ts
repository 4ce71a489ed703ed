import { cellAt, cellBytes, type Cell, type Column, type Vector } from '@tdnode/common';
import { resolveValue, type DuplicatePolicy } from '../cursor/duplicates.ts';
import type { BlockCursor, CursorSpec } from '../cursor/scan.ts';
import { findRows } from '../cursor/find-rows.ts';

/** The values to read of the rows that are found. */
export interface WantedValues {
  readonly columns: readonly Column[];
  /** Called with the bytes of each row's values. It may throw to end the search. */
  readonly charge: (bytes: number) => void;
  /** Called with the least number of unmerged rows per time in the memtables, on average. */
  readonly onCopies?: (copies: number) => void;
}

/** For each time, the values of the row that has it, or undefined if there is none. It may end early. */
export type FoundRows = readonly (readonly Cell[] | undefined)[];

/**
 * Finds one table's rows at given times. Its sources are read one by one instead of merged, so
 * that a block which spans none of the times is never decoded.
 */
export class RowSearch {
  readonly spec: CursorSpec;
  readonly found: (Cell[] | undefined)[];
  readonly #times: Float64Array;
  readonly #wanted: WantedValues;
  readonly #policy: DuplicatePolicy;

  /** `times` must ascend strictly, and not be empty. */
  constructor(times: Float64Array, wanted: WantedValues, policy: DuplicatePolicy) {
    this.#times = times;
    this.#wanted = wanted;
    this.#policy = policy;
    this.found = new Array<undefined>(times.length).fill(undefined); // oxlint-disable-line unicorn/no-new-array
    this.spec = {
      colIds: wanted.columns.map(({ colId }) => colId),
      types: wanted.columns.map(({ type }) => type),
      from: times[0]!,
      to: times[times.length - 1]!,
      descending: false,
    };
  }

  /** Reads and closes a source. Sources must come oldest first. */
  read(cursor: BlockCursor): void {
    const vectors: Vector[] = [];
    let blockStart = -1;
    findRows(cursor, this.#times, (at, block, row, position) => {
      if (position - row !== blockStart) {
        blockStart = position - row;
        for (let i = 0; i < this.spec.colIds.length; i++) vectors[i] = block.column(i);
      }
      this.found[at] ??= [];
      this.#resolve(this.found[at], vectors, row);
    });
  }

  /** Updates the values found so far with a row of a newer source. */
  #resolve(values: Cell[], vectors: readonly Vector[], row: number): void {
    let bytes = 0;
    for (let i = 0; i < vectors.length; i++) {
      const older = values[i];
      const newer = cellAt(vectors[i]!, row);
      const value = older === undefined ? newer : resolveValue(this.#policy, older, newer);
      values[i] = value;
      bytes += cellBytes(value) - (older === undefined ? 0 : cellBytes(older));
    }
    this.#wanted.charge(bytes);
  }
}
