/** What the protocol needs to know about statements. Nothing here knows of messages. */
import type { Account, LogicalType, StopSignal } from '@tdnode/common';
import type { Parameter, ParameterTypes } from '@tdnode/sql';
import type { DataService, QueryResult, RequestContext } from '@tdnode/coordinator';
import type { SqlState } from '../wire/errors.ts';

/** The session, as its statements see it. */
export interface StatementHost {
  readonly service: DataService;
  readonly user: string;
  /** Pays for what the session holds outside its queries. */
  readonly account: Account;
  /** The number by which a cancel request names it. */
  readonly pid: number;
  /** The current database. `use` changes it. */
  database: string | undefined;
  /** The coordinator's context for one execution, with the current database and zone. */
  context(signal: StopSignal): RequestContext;
  /** Sends a notice to the client. */
  warn(sqlState: SqlState, message: string): void;
  /** Changes a setting, to its default without `text`. Returns the value as `show` prints it. */
  assign(key: string, text: string | undefined, isLocal: boolean): Promise<string>;
  /** What `show all` lists, by lower-case name. It is the same object until a setting changes. */
  settings(): ReadonlyMap<string, string>;
}

/** A column of a result. */
export type ShapeColumn = QueryResult['columns'][number] & {
  readonly logical?: LogicalType | undefined;
  /** The strings are PostgreSQL's array text (`{a,b}`), announced as `text[]`. */
  readonly isArray?: true;
};

/** The columns of a result. */
export interface ResultShape extends Pick<QueryResult, 'precision'> {
  readonly columns: readonly ShapeColumn[];
}

/** A result with its rows. A QueryResult is one. */
export type Rows = ResultShape & Omit<QueryResult, 'columns'>;

/** The form of a COPY's data. CSV counts as text. */
export interface CopyShape {
  readonly columnCount: number;
  readonly format: 'text' | 'binary';
}

/** `copy … from stdin`. */
export interface CopyIn extends CopyShape {
  readonly kind: 'copyIn';
  /**
   * Stores the client's bytes, which may be split anywhere and are never overwritten, and resolves
   * with the row count. Reading throws if the client gives up. What it leaves unread is discarded.
   */
  consume(data: AsyncIterable<Uint8Array>): Promise<number>;
}

/** Payloads that follow each other in `bytes`, from 0. Each is sent as one CopyData message. */
export interface CopyPayloads {
  readonly bytes: Uint8Array;
  /** Where each payload ends. */
  readonly ends: ArrayLike<number>;
  /** How many of them are rows, as opposed to a header or a trailer. */
  readonly rows: number;
}

/** `copy … to stdout`. */
export interface CopyOut extends CopyShape {
  readonly kind: 'copyOut';
  /** An item need only be valid until the next is read. */
  readonly payloads: AsyncIterable<CopyPayloads>;
}

/** The result of one execution. */
export type Outcome =
  /** `tag` is the command tag, such as `INSERT 0 2`. */
  | { readonly kind: 'done'; readonly tag: string }
  /** The tag is `SELECT` and the row count, unless one is given. */
  | {
      readonly kind: 'rows';
      readonly result: Rows;
      readonly tag?: string | ((rows: number) => string);
    }
  | CopyIn
  | CopyOut;

/** A statement that can run many times. Its methods reject with TaosError. */
export interface PreparedStatement {
  /** Whether it changes data or metadata, which a rollback cannot undo. */
  readonly isWrite: boolean;
  /** Whether it may run in a transaction that has failed. */
  readonly endsFailure?: boolean;
  /**
   * Infers the open `types`, and returns the columns, or undefined if there are no rows. It has no
   * other effect.
   */
  describe(types: ParameterTypes, signal: StopSignal): Promise<ResultShape | undefined>;
  execute(parameters: readonly Parameter[], signal: StopSignal): Promise<Outcome>;
}
