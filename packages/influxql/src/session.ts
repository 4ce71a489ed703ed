/** What the statements of one `/query` request share. */
import type { QueryMemory, RequestPatterns } from '@tdnode/query';
import type { DataService, GeneratedSqlContext } from '@tdnode/coordinator';

/** How times are written: in units since 1970, or as strings. */
export type Epoch = 'ns' | 'u' | 'ms' | 's' | 'm' | 'h' | undefined;

/** The caller's context, the request's parameters, and its memory budget. */
export interface QuerySession {
  readonly data: DataService;
  readonly context: GeneratedSqlContext;
  /** Covers the lists of `show` statements until the response has been sent. */
  readonly memory: QueryMemory;
  /** Those of the current statement. */
  readonly patterns: RequestPatterns;
  readonly nowMs: number;
  /** The database and retention policy of measurements that name none. */
  readonly db: string | undefined;
  readonly policy: string | undefined;
  readonly epoch: Epoch;
}

/** Charges bytes before they are allocated. Throws TaosError if they exceed the budget. */
export function reserve({ memory }: Pick<QuerySession, 'memory'>, bytes: number): void {
  const refusal = memory.add(bytes);
  if (refusal !== undefined) throw refusal;
}
