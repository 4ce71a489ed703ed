import type { TableRuns } from './submit-writer.ts';
import type { EarlierRows } from './time-order.ts';

/** Rows in payload order: position i of the runs is the source row `order[i]`. */
export interface OrderedRows extends TableRuns {
  readonly order: Uint32Array;
}

/** Rows that omit the same columns. */
export interface UniformRows extends OrderedRows {
  readonly omittedColIds: readonly number[];
}

interface Draft {
  readonly omittedColIds: readonly number[];
  readonly uids: number[];
  readonly rowFrom: number[];
  readonly order: number[];
}

/**
 * The values that a write leaves out, as opposed to the NULLs that it names. Under the rule
 * `overwrite` only the latter erase. A group of a submit payload can omit only whole columns, so such
 * rows are divided into groups.
 */
export class OmittedValues {
  /** By colId: 1 for each row that omits the column. */
  readonly #byColumn = new Map<number, Uint8Array>();

  /** Records that the rows `[from, to)` omit a column. */
  add(colId: number, from: number, to: number): void {
    let flags = this.#byColumn.get(colId);
    if (flags === undefined || flags.length < to) {
      const before = flags ?? [];
      flags = new Uint8Array(to * 2);
      flags.set(before);
      this.#byColumn.set(colId, flags);
    }
    flags.fill(1, from, to);
  }

  /** A column for `mergedOrder`, which then picks the last value that is not omitted. */
  columnOf(colId: number): { isNull(row: number): boolean } {
    const flags = this.#byColumn.get(colId);
    return { isNull: (row) => flags?.[row] === 1 };
  }

  /** Divides the rows of the runs `[first, end)` by the columns that they omit. */
  divide(
    { uids, rowFrom, order }: OrderedRows,
    first: number,
    end: number,
    earlier: EarlierRows | undefined,
  ): UniformRows[] {
    const drafts = new Map<string, Draft>();
    for (let run = first; run < end; run++) {
      for (let at = rowFrom[run]!; at < rowFrom[run + 1]!; at++) {
        const omittedColIds = this.#omittedBy(order[at]!, earlier);
        const key = omittedColIds.join();
        const draft = drafts.get(key) ?? { omittedColIds, uids: [], rowFrom: [0], order: [] };
        drafts.set(key, draft);
        if (draft.uids.at(-1) !== uids[run]) draft.uids.push(uids[run]!);
        draft.order.push(order[at]!);
        draft.rowFrom[draft.uids.length] = draft.order.length;
      }
    }
    return Array.from(drafts.values(), (one) => ({ ...one, order: Uint32Array.from(one.order) }));
  }

  /** The columns that a row and all its earlier duplicates omit. */
  #omittedBy(last: number, earlier: EarlierRows | undefined): number[] {
    const colIds: number[] = [];
    for (const [colId, flags] of this.#byColumn) {
      let row = last;
      while (row >= 0 && flags[row] === 1) row = earlier?.[row] ?? -1;
      if (row < 0) colIds.push(colId);
    }
    return colIds;
  }
}
