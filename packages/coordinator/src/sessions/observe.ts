/** Reports finished statements, for counters, latencies and the slow query log. */
import type { Batch, Clock } from '@tdnode/common';
import { TaosError } from '@tdnode/common';
import type { SqlResult } from '../sql-service.ts';
import type { StatementKind } from '../statements/statement-kind.ts';

/** A finished statement. */
export interface StatementEvent {
  readonly kind: StatementKind;
  readonly user: string;
  /**
   * The statement's text, truncated to `KEPT_BYTES` for a streamed result. Valid only during the
   * call.
   */
  readonly sql: Uint8Array;
  /** When it arrived, in milliseconds since 1970. */
  readonly createdAt: number;
  /** The time from its arrival to its last batch, in fractional milliseconds. */
  readonly elapsedMs: number;
  /** 0 for success, the code of a TaosError, or -1 for any other error. */
  readonly code: number;
  /** The rows written or returned. */
  readonly rows: number;
}

/** The bytes of a query's text to keep while its result is streamed. */
const KEPT_BYTES = 1024;

/** Called once per statement, after its last batch. It must not throw. */
export type StatementObserver = (event: StatementEvent) => void;

/** Where statements are reported. */
interface Reporting {
  readonly clock: Clock;
  readonly observer?: StatementObserver;
}

/** A running statement. The caller ends it with `report` or `reportResult`. */
export class ObservedStatement {
  /** In monotonic ms. */
  readonly startedAt: number;
  readonly #reporting: Reporting;
  readonly #kind: StatementKind;
  readonly #user: string;
  #sql: Uint8Array;

  constructor(kind: StatementKind, user: string, sql: Uint8Array, reporting: Reporting) {
    this.startedAt = reporting.clock.monotonic();
    this.#reporting = reporting;
    this.#kind = kind;
    this.#user = user;
    this.#sql = sql;
  }

  /** Reports the statement now. */
  report(code: number, rows: number): void {
    const { clock, observer } = this.#reporting;
    const elapsedMs = clock.monotonic() - this.startedAt;
    const createdAt = Math.round(clock.now() - elapsedMs);
    observer?.({
      kind: this.#kind,
      user: this.#user,
      sql: this.#sql,
      createdAt,
      elapsedMs,
      code,
      rows,
    });
  }

  /**
   * Returns the result to hand to the client. The statement is reported when its last batch is read,
   * it fails, or the client stops reading.
   */
  reportResult(result: SqlResult): SqlResult {
    if (result.kind === 'affected') this.report(0, result.rows);
    else if (Symbol.asyncIterator in result.batches) {
      this.#sql = new Uint8Array(this.#sql.subarray(0, KEPT_BYTES));
      return { ...result, batches: counted(result.batches, this) };
    } else this.report(0, rowsOf(result.batches));
    return result;
  }
}

function rowsOf(batches: readonly Batch[]): number {
  return batches.reduce((rows, batch) => rows + batch.rows, 0);
}

/** Not a generator, whose `return` would not reach the source before the first read. */
function counted(
  batches: AsyncIterable<Batch>,
  statement: ObservedStatement,
): AsyncIterableIterator<Batch> {
  const source = batches[Symbol.asyncIterator]();
  let rows = 0;
  let isReported = false;
  const end = (code: number): void => {
    if (!isReported) statement.report(code, rows);
    isReported = true;
  };
  return {
    [Symbol.asyncIterator]() {
      return this;
    },
    async next(maxRows?: number) {
      try {
        const step = await source.next(maxRows);
        if (step.done === true) end(0);
        else rows += step.value.rows;
        return step;
      } catch (error) {
        end(codeOf(error));
        throw error;
      }
    },
    async return() {
      end(0);
      return (await source.return?.()) ?? { done: true, value: undefined };
    },
  };
}

/** The code of a TaosError, or -1 for any other error. */
export function codeOf(error: unknown): number {
  return error instanceof TaosError ? error.code : -1;
}
