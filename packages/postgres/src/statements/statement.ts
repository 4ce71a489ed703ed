/** What the protocol needs to know about statements. Nothing here knows of messages. */
import type { Account, StopSignal } from '@tdnode/common';
import type { Parameter } from '@tdnode/sql';
import type { DataService, QueryResult, RequestContext } from '@tdnode/taosc';

/** The session, as its statements see it. */
export interface StatementHost {
  readonly service: DataService;
  /** Pays for what the session holds outside its queries. */
  readonly account: Account;
  /** The current database. `use` changes it. */
  database: string | undefined;
  /** The coordinator's context for one execution, with the current database, zone and timeout. */
  context(signal: StopSignal): RequestContext;
  /** What `show all` lists, by lower-case name. */
  settings(): ReadonlyMap<string, string>;
}

/** The columns of a result. */
export type ResultShape = Pick<QueryResult, 'columns' | 'precision'>;

/** The result of one execution. */
export type Outcome =
  /** `tag` is the command tag, such as `INSERT 0 2`. */
  | { readonly kind: 'done'; readonly tag: string }
  | { readonly kind: 'rows'; readonly result: QueryResult };

/** A statement that can run many times. Its methods reject with TaosError. */
export interface PreparedStatement {
  /** Whether it changes data or metadata, which a rollback cannot undo. */
  readonly isWrite: boolean;
  /**
   * The columns for parameters of these types, found without side effects. Undefined if it returns
   * no rows.
   */
  describe(
    types: readonly Parameter['type'][],
    signal: StopSignal,
  ): Promise<ResultShape | undefined>;
  execute(parameters: readonly Parameter[], signal: StopSignal): Promise<Outcome>;
}
