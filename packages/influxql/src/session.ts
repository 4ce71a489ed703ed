/** What the statements of one `/query` request share. */
import type { QueryMemory } from '@tdnode/query';
import type { DataService, GeneratedSqlContext } from '@tdnode/taosc';

/** How times are written: in units since 1970, or as strings. */
export type Epoch = 'ns' | 'u' | 'ms' | 's' | 'm' | 'h' | undefined;

/** Who asks, the request's parameters, and its budget. */
export interface QuerySession {
  readonly data: DataService;
  readonly context: GeneratedSqlContext;
  /** Covers the lists of `show` statements until the response has been sent. */
  readonly memory: QueryMemory;
  readonly nowMs: number;
  /** The database and retention policy of measurements that name none. */
  readonly db: string | undefined;
  readonly policy: string | undefined;
  readonly epoch: Epoch;
}

/** Counts bytes before they are allocated; throws TaosError if the budget does not have them. */
export function reserve({ memory }: Pick<QuerySession, 'memory'>, bytes: number): void {
  const refusal = memory.add(bytes);
  if (refusal !== undefined) throw refusal;
}
