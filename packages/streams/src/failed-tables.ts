/** The source tables whose results could not be stored, and the windows that each of them lacks. Pure. */
import type { WindowRange } from './result-batch.ts';
import type { TableFailures } from './result-child-tables.ts';

interface Failure extends WindowRange {
  readonly reason: string;
  /** Monotonic ms. */
  readonly retryAt: number;
}

/** Tables that lack windows from the same start, and are retried together. */
export interface Retry extends WindowRange {
  readonly tables: ReadonlySet<string>;
}

/** Each table is retried from its first missing window, so one that keeps failing costs little and delays no other. */
export class FailedTables {
  readonly #failures = new Map<string, Failure>();

  /** The first table's error, with the number of failing tables; undefined if none has failed. */
  get reason(): string | undefined {
    const [first] = this.#failures.values();
    const { size } = this.#failures;
    return size > 1 ? `${first!.reason} (${size} tables are failing)` : first?.reason;
  }

  /** The start of the oldest missing window; undefined if none is missing. */
  get oldest(): number | undefined {
    let oldest: number | undefined;
    for (const { from } of this.#failures.values()) oldest = Math.min(from, oldest ?? from);
    return oldest;
  }

  /** Records that these tables lack the windows of `range`. */
  add(failures: TableFailures, { from, end }: WindowRange, retryAt: number): void {
    for (const [table, reason] of failures) {
      const known = this.#failures.get(table) ?? { from, end, retryAt };
      this.#failures.set(table, {
        from: Math.min(from, known.from),
        end: Math.max(end, known.end),
        reason,
        retryAt: known.retryAt,
      });
    }
  }

  /** The next retry that is due. */
  due(now: number): Retry | undefined {
    const due = [...this.#failures].filter(([, { retryAt }]) => retryAt <= now);
    const from = due[0]?.[1].from;
    if (from === undefined) return undefined;
    const together = due.filter(([, failure]) => failure.from === from);
    const end = together.reduce((last, [, failure]) => Math.max(last, failure.end), from);
    return { from, end, tables: new Set(together.map(([table]) => table)) };
  }

  /** Records the outcome of a retry: tables without a new failure have all windows before `next`. */
  retried({ tables }: Retry, next: number, failures: TableFailures, retryAt: number): void {
    for (const table of tables) {
      const failure = this.#failures.get(table)!;
      const reason = failures.get(table);
      if (reason !== undefined) this.#failures.set(table, { ...failure, reason, retryAt });
      else if (next < failure.end) this.#failures.set(table, { ...failure, from: next });
      else this.#failures.delete(table);
    }
  }
}
