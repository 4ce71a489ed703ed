/** Reports finished statements, for counters, latencies and the slow query log. */
import type { Batch, Clock } from '@tdnode/common';
import { TaosError } from '@tdnode/common';
import type { SqlResult } from './sql-service.ts';
import type { StatementKind } from './statement-kind.ts';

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

/** A statement that is still running. */
export interface StartedStatement {
  readonly kind: StatementKind;
  readonly user: string;
  readonly sql: Uint8Array;
}

/**
 * Runs a statement, and calls the observer when its last batch is read, it fails, or its client
 * stops reading.
 */
export async function observed(
  started: StartedStatement,
  run: () => Promise<SqlResult>,
  { clock, observer }: { readonly clock: Clock; readonly observer: StatementObserver },
): Promise<SqlResult> {
  const createdAt = clock.now();
  const startedAt = clock.monotonic();
  let { sql } = started;
  const { kind, user } = started;
  const report = (code: number, rows: number): void => {
    const elapsedMs = clock.monotonic() - startedAt;
    observer({ kind, user, sql, createdAt, elapsedMs, code, rows });
  };
  try {
    const result = await run();
    if (result.kind === 'rows') {
      const { batches } = result;
      if (!(Symbol.asyncIterator in batches)) {
        report(0, rowsOf(batches));
        return result;
      }
      sql = sql.slice(0, KEPT_BYTES);
      return { ...result, batches: counted(batches, report) };
    }
    report(0, result.rows);
    return result;
  } catch (error) {
    report(codeOf(error), 0);
    throw error;
  }
}

function rowsOf(batches: readonly Batch[]): number {
  return batches.reduce((rows, batch) => rows + batch.rows, 0);
}

/** Not a generator, whose `return` would not reach the source before the first read. */
function counted(
  batches: AsyncIterable<Batch>,
  report: (code: number, rows: number) => void,
): AsyncIterableIterator<Batch> {
  const source = batches[Symbol.asyncIterator]();
  let rows = 0;
  let isReported = false;
  const end = (code: number): void => {
    if (!isReported) report(code, rows);
    isReported = true;
  };
  return {
    [Symbol.asyncIterator]() {
      return this;
    },
    async next() {
      try {
        const step = await source.next();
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
