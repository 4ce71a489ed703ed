import { assert } from '@tdnode/common';
import { statementKinds, type StatementEvent, type StatementKind } from '@tdnode/coordinator';

/**
 * Upper bounds of the latency buckets, in seconds, from 250 µs to 10 s. A last, unbounded bucket
 * follows.
 */
export const latencyBounds = [
  0.00025, 0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10,
] as const;

const MS_PER_SECOND = 1000;
/** The cells of each kind are: succeeded, failed, rows, seconds, and then the buckets. */
const BUCKETS_AT = 4;
const WIDTH = BUCKETS_AT + latencyBounds.length + 1;

/** The counts of one kind of statement since startup. */
export interface StatementCounts {
  readonly kind: StatementKind;
  readonly succeeded: number;
  readonly failed: number;
  /** Rows written or returned. */
  readonly rows: number;
  /** The sum of all latencies. */
  readonly seconds: number;
  /** Cumulative counts per bound; the last entry is the total. */
  readonly buckets: readonly number[];
}

/**
 * Counts statements by kind, with their latencies in fixed buckets. It is on the hot path of
 * inserts, so recording a statement only updates a few cells of one array.
 */
export class StatementMeter {
  readonly #kindIndex = new Map<StatementKind, number>(statementKinds.map((kind, i) => [kind, i]));
  readonly #cells = new Float64Array(statementKinds.length * WIDTH);

  /** Counts a finished statement. */
  note({ kind, elapsedMs, code, rows }: StatementEvent): void {
    const index = this.#kindIndex.get(kind);
    assert(index !== undefined, `unknown kind of statement ${kind}`);
    const seconds = elapsedMs / MS_PER_SECOND;
    const cells = this.#cells;
    const at = index * WIDTH;
    cells[at + (code === 0 ? 0 : 1)]!++;
    cells[at + 2]! += rows;
    cells[at + 3]! += seconds;
    let bucket = 0;
    while (bucket < latencyBounds.length && seconds > latencyBounds[bucket]!) bucket++;
    cells[at + BUCKETS_AT + bucket]!++;
  }

  /** Returns the raw counts and resets them, so that another thread's meter can `add` them. */
  take(): Float64Array {
    const taken = this.#cells.slice();
    this.#cells.fill(0);
    return taken;
  }

  /** Adds the counts that were taken from another thread's meter. */
  add(taken: ArrayLike<number>): void {
    assert(taken.length === this.#cells.length, 'both meters count the same kinds');
    for (let i = 0; i < taken.length; i++) this.#cells[i]! += taken[i]!;
  }

  /**
   * Returns the counts of all kinds, including those with none, because a series needs to exist
   * from the start to have a rate.
   */
  counts(): StatementCounts[] {
    return statementKinds.map((kind, i) => {
      const [succeeded, failed, rows, seconds, ...counts] = this.#cells.subarray(
        i * WIDTH,
        (i + 1) * WIDTH,
      );
      let sum = 0;
      const buckets = counts.map((count) => (sum += count));
      return {
        kind,
        succeeded: succeeded!,
        failed: failed!,
        rows: rows!,
        seconds: seconds!,
        buckets,
      };
    });
  }

  /** Statements of one kind, failed ones included. */
  total(kind: StatementKind): number {
    const at = this.#kindIndex.get(kind)! * WIDTH;
    return this.#cells[at]! + this.#cells[at + 1]!;
  }

  /** Statements of all kinds. */
  totalOfAll(): number {
    return statementKinds.reduce((sum, kind) => sum + this.total(kind), 0);
  }
}
