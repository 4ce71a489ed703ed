/**
 * Decides which rows the undo of an `update` reverts, and what they become. Pure.
 *
 * For example, an update has changed a row (a, b) from (1, 5) to (2, 5):
 *
 *     now      after the undo
 *     (2, 5)   (1, 5)
 *     (2, 9)   (1, 9)   the update did not change b, so its later value stays
 *     (3, 5)   (3, 5)   a was written again, so the row is left alone
 */
import {
  assert,
  isSameValue,
  vectorValue,
  type Batch,
  type Column,
  type Vector,
} from '@tdnode/common';
import { ColumnBuilder, takeBatch } from '@tdnode/query';
import { MatchColumn } from '../correct/matches.ts';
import { positionsOf, type EarlierRows } from './earlier-rows.ts';

/** The rows of one page of an `update`, by table and time. */
export class EarlierValues {
  /** The tables' columns without the timestamp. */
  readonly #columns: readonly Column[];
  /** By position in `#columns`; undefined for a column that was added later. */
  readonly #saved: readonly ({ readonly before: Vector; readonly after: Vector } | undefined)[];
  readonly #rowsByTable: Map<number, Map<number, number>>;
  /**
   * The reverted rows that the update had not changed. It is a set and not a count, because a row
   * may be matched again after a conflict.
   */
  readonly #unchanged = new Set<number>();

  constructor(rows: EarlierRows, columns: readonly Column[]) {
    const { before, after } = rows;
    assert(after !== undefined, 'the undo rows of an update must have its new values');
    this.#columns = columns;
    const positions = new Map(rows.columns.map(({ colId }, at) => [colId, at]));
    this.#saved = columns.map(({ colId }) => {
      const at = positions.get(colId);
      if (at === undefined) return undefined;
      return { before: before.columns[at]!, after: after.columns[at]! };
    });
    this.#rowsByTable = positionsOf(rows);
  }

  /** The reverted rows in which the update had changed no value. */
  get unchangedRows(): number {
    return this.#unchanged.size;
  }

  /**
   * `matches` has the current rows, and `keys` their tables and stored times. Returns the matches
   * in which each column that the update changed still has the updated value, with the reverted
   * values as further columns.
   */
  revert(matches: Batch, keys: { uids: Float64Array; times: Float64Array }): Batch {
    const current = matches.columns.slice(MatchColumn.values + 1);
    assert(current.length === this.#columns.length, 'a match must have a value for each column');
    const builders = this.#columns.map(({ type }) => new ColumnBuilder(matches.rows, type));
    const reverted: number[] = [];
    for (let row = 0; row < matches.rows; row++) {
      const saved = this.#rowsByTable.get(keys.uids[row]!)?.get(keys.times[row]!);
      if (saved === undefined || !this.#isAsUpdated(current, row, saved)) continue;
      reverted.push(row);
      let isChanged = false;
      for (let i = 0; i < builders.length; i++) {
        const wasChanged = this.#wasChanged(i, saved);
        if (wasChanged) builders[i]!.appendRow(this.#saved[i]!.before, saved);
        else builders[i]!.appendRow(current[i]!, row);
        isChanged ||= wasChanged;
      }
      if (!isChanged) this.#unchanged.add(saved);
    }
    const { rows, columns } = takeBatch(matches, Uint32Array.from(reverted));
    return { rows, columns: [...columns, ...builders.map((builder) => builder.finish())] };
  }

  #isAsUpdated(current: readonly Vector[], row: number, saved: number): boolean {
    for (let i = 0; i < current.length; i++) {
      if (!this.#wasChanged(i, saved)) continue;
      if (!isSameCell(current[i]!, row, this.#saved[i]!.after, saved)) return false;
    }
    return true;
  }

  #wasChanged(column: number, row: number): boolean {
    const values = this.#saved[column];
    return values !== undefined && !isSameCell(values.before, row, values.after, row);
  }
}

/** Whether two vectors have the same value in these rows. */
export function isSameCell(
  left: Vector,
  leftRow: number,
  right: Vector,
  rightRow: number,
): boolean {
  return isSameValue(vectorValue(left, leftRow), vectorValue(right, rightRow));
}
