/**
 * The types of `connect()`. They are shipped to users, and so need neither Node.js's types nor the
 * DOM's.
 */

declare global {
  // Declared as by TypeScript's `esnext.disposable`, which a program need not have.
  interface SymbolConstructor {
    readonly asyncDispose: unique symbol;
  }
}

/** What `await using` closes at the end of its block. */
export interface Closable {
  [Symbol.asyncDispose](): Promise<void>;
}

/** The login and the settings of a connection. They override those in its URL. */
export interface ConnectOptions {
  /** Default: `root`. */
  readonly user?: string | undefined;
  /** Default: `taosdata`. */
  readonly password?: string | undefined;
  /** The result of `create token`, in place of a user and a password. */
  readonly token?: string | undefined;
  /** The database of unqualified names. It need not exist yet. */
  readonly database?: string | undefined;
  /** The zone of calendar windows, and of times without one. Default: the server's when it connects. */
  readonly timezone?: string | undefined;
  /** The SQL dialect. Default: the user's, or else the server's for drivers, normally 3. */
  readonly dialect?: 2 | 3 | 3.3 | undefined;
  /** For `https:`, the certificates to trust, as PEM. Default: those that Node.js trusts. */
  readonly ca?: string | Uint8Array | undefined;
  /** Returns BIGINT, such as a count, as a number. A value beyond ±2⁵³ is then an error. */
  readonly bigintAsNumber?: boolean | undefined;
  /** How long a request is retried after its first failure; may be `Infinity`. Default: 30,000. */
  readonly retryTimeoutMs?: number | undefined;
  /** How long a dnode may leave even health checks unanswered. Default: 10,000. */
  readonly silenceTimeoutMs?: number | undefined;
  /** Gets the warnings of statements, and those about rows that were not written. Default: `process.emitWarning`. */
  readonly onWarning?: ((message: string) => void) | undefined;
}

/** The value of a JSON tag. */
export type JsonObject = { readonly [key: string]: null | boolean | number | bigint | string };

/** The value of a column. A TIMESTAMP is a Date, or a bigint if its unit is finer than milliseconds. */
export type Value = null | boolean | number | bigint | string | Date | Uint8Array | JsonObject;

/** The value of a `?`. An array fills `in (?)`. */
export type Parameter = Value | readonly Value[];

/** Values by column name. */
export type Row = Record<string, Value>;

/** A column of a result. */
export interface Column {
  readonly name: string;
  /** As `describe` prints it, such as `BIGINT UNSIGNED`. */
  readonly type: string;
  /** The unit of a TIMESTAMP. */
  readonly precision?: 'ms' | 'us' | 'ns';
}

/** All rows of a result. `columns` is not enumerable. */
export type Rows<T = Row> = T[] & { readonly columns: readonly Column[] };

/** An `AbortSignal`. */
export interface Signal {
  readonly aborted: boolean;
  addEventListener(type: 'abort', listener: () => void): void;
  removeEventListener(type: 'abort', listener: () => void): void;
}

/** The settings of one statement. */
export interface StatementOptions {
  /** Cancels the statement, also on the server. */
  readonly signal?: Signal | undefined;
  /** Allows sending a change again if its outcome is unknown. Reads are always repeatable. */
  readonly repeatable?: boolean | undefined;
  /** Replaces the connection's zone. */
  readonly timezone?: string | undefined;
}

/** The settings of a statement that returns rows. */
export interface QueryOptions extends StatementOptions {
  /** With `array`, a row lists its values in the order of the columns. Default: `object`. */
  readonly rowMode?: 'object' | 'array' | undefined;
}

/** The result of a change. */
export interface Outcome {
  readonly affectedRows: number;
  /** The duplicates that `insert or ignore` or `insert … select` has left out. */
  readonly discardedRows: number;
}

/** A connection to a server or a cluster. Its calls may overlap, and reject with `TdnodeError`. */
export interface Connection extends Closable {
  /** Runs a statement and returns all its rows. */
  query<T = Row>(
    sql: string,
    parameters?: readonly Parameter[],
    options?: QueryOptions,
  ): Promise<Rows<T>>;
  /** Runs a statement and returns how many rows it has changed. */
  execute(
    sql: string,
    parameters?: readonly Parameter[],
    options?: StatementOptions,
  ): Promise<Outcome>;
  /** Reads rows as the loop asks for them. Leaving the loop cancels the query. */
  stream<T = Row>(
    sql: string,
    parameters?: readonly Parameter[],
    options?: QueryOptions,
  ): AsyncIterableIterator<T>;
  /** Opens a writer for an existing table or supertable, such as `power.meters`. */
  writer(table: string, options?: WriterOptions): Promise<Writer>;
  /** Subscribes to a select or a topic. Every row that is written after it resolves is delivered. */
  subscribe<T = Row>(source: string | SubscribeOptions): Promise<Subscription<T>>;
  /** Closes the writers, which sends their rows, then ends subscriptions and running statements. */
  close(): Promise<void>;
}

/** The settings of a writer. */
export interface WriterOptions {
  /** How long a row waits for others to share its request. Default: 100. */
  readonly flushIntervalMs?: number | undefined;
  /**
   * Gets the rows that the server refuses, such as expired ones, or those outside the user's grants or
   * `max_tables`. Without it, they fail the writer.
   */
  readonly onRefused?: ((error: Error, rows: Row[]) => void) | undefined;
}

/** Sends rows in batches, in their order. After a batch has failed, all calls reject. */
export interface Writer extends Closable {
  /** The rows that the server has acknowledged, including duplicates that it has discarded. */
  readonly writtenRows: number;
  /**
   * Takes a row, or an array of rows, with values by column name. For a supertable, `tbname` names
   * the child table, which is created with the row's tags if it is missing. Resolves when there is
   * room for more, which is before the rows are stored.
   */
  write(rows: object | readonly object[]): Promise<void>;
  /** Resolves when the server has acknowledged all rows so far. */
  flush(): Promise<void>;
  /** Flushes, and takes no more rows. */
  close(): Promise<void>;
}

/** What a subscription reads, which is either `sql` or `topic`, and where it starts. */
export interface SubscribeOptions {
  readonly sql?: string | undefined;
  readonly parameters?: readonly Parameter[] | undefined;
  readonly topic?: string | undefined;
  /** `earliest` starts with the oldest retained row. Default: `latest`. */
  readonly from?: 'earliest' | 'latest' | undefined;
  /** A token of an earlier subscription to the same source. It overrides `from`. */
  readonly resume?: string | undefined;
}

/** New rows of a subscription. */
export interface Message<T = Row> {
  readonly rows: T[];
  /** Their table or supertable. */
  readonly source: string;
  /** Resumes after these rows. */
  readonly token: string;
}

/** Delivers each new row at least once. Leaving its loop closes it. */
export interface Subscription<T = Row> extends AsyncIterable<Message<T>>, Closable {
  /** Resumes after the messages for which the loop's body has finished. */
  readonly token: string;
  /** Ends the loop without an error. */
  close(): void;
}
