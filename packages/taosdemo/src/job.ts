/**
 * The description of a run, from the command line or a JSON file. It is plain data that has already
 * been validated.
 */

/** Types that `-b` and `columns` take, upper case. */
export const COLUMN_TYPES = [
  'BOOL',
  'TINYINT',
  'SMALLINT',
  'INT',
  'BIGINT',
  'FLOAT',
  'DOUBLE',
  'BINARY',
  'NCHAR',
  'TIMESTAMP',
] as const;
/** A column type that taosdemo can generate. */
export type ColumnType = (typeof COLUMN_TYPES)[number];

/** Selects a generator of realistic meter values instead of uniformly random ones. */
export type Meaning = 'current' | 'voltage' | 'phase' | 'groupid' | 'location' | 'number';

/** A column or tag to create and fill. */
export interface ColumnSpec {
  readonly name: string;
  readonly type: ColumnType;
  /** Declared length of BINARY and NCHAR; ignored for other types. */
  readonly width: number;
  readonly meaning?: Meaning;
}

/** The server address and credentials. */
export interface Connection {
  readonly host: string;
  /** serverPort. */
  readonly port: number;
  readonly user: string;
  readonly password: string;
  /** The path of taos.cfg or its folder, if one was given. */
  readonly configDir: string | undefined;
}

/**
 * The client transport: `taosc` is RPC on serverPort, and `rest` is `/rest/sql` on serverPort + 11.
 */
export type TransportName = 'taosc' | 'rest';

/** A supertable with its child tables, or a set of normal tables (`isNormal`). */
export interface TableJob {
  readonly supertable: string;
  readonly isNormal: boolean;
  readonly prefix: string;
  readonly childCount: number;
  readonly childTablesExist: boolean;
  /** Child tables are created by their first insert: `insert into … using … tags …`. */
  readonly autoCreate: boolean;
  /** Tables per `create table` statement. */
  readonly createBatch: number;
  /** With `childOffset`, selects which existing tables are written, in name order; -1 means all. */
  readonly childLimit: number;
  readonly childOffset: number;
  readonly insertRows: number;
  /** Rows written to a table before moving to the next; 0 fills each table completely. */
  readonly interlaceRows: number;
  readonly intervalMs: number;
  /** Interval between rows, in ticks of the database's precision. */
  readonly timestampStep: number;
  /** Unix time of the first row. */
  readonly startMs: number;
  /** Percentage of out-of-order rows, 0 to 50. */
  readonly disorderRatio: number;
  /** Maximum ticks by which an out-of-order row is shifted back. */
  readonly disorderRange: number;
  readonly maxSqlBytes: number;
  readonly columns: readonly ColumnSpec[];
  readonly tags: readonly ColumnSpec[];
  /** A CSV file of rows without timestamps; undefined for random rows. */
  readonly sampleFile: string | undefined;
  /** A CSV file with one line of tags per child table; undefined for generated tags. */
  readonly tagsFile: string | undefined;
  /** Import options for both files. */
  readonly csvOptions?: Readonly<Record<string, string>> | undefined;
  readonly via: TransportName;
}

/** A database to create and fill. */
export interface DatabaseJob {
  readonly name: string;
  readonly drop: boolean;
  /** The options of `create database`, in order, such as `replica 1 days 10`. */
  readonly options: readonly (readonly [string, string | number])[];
  readonly precision: 'ms' | 'us' | 'ns';
  readonly tables: readonly TableJob[];
}

/** `filetype: insert`. */
export interface InsertJob {
  readonly kind: 'insert';
  readonly connection: Connection;
  readonly threads: number;
  readonly createThreads: number;
  readonly rowsPerRequest: number;
  readonly resultFile: string;
  readonly seed: number;
  readonly databases: readonly DatabaseJob[];
  readonly needsConfirmation: boolean;
  /** Print `show vgroups` while tables are created. */
  readonly watchesVgroups: boolean;
  /** Run aggregate queries after inserting (`-x`). */
  readonly runsAggregates: boolean;
}

/** One statement of a query run. */
export interface QueryStatement {
  readonly sql: string;
  /** Rows are appended to the file `<result>-<thread>`; if undefined, they are only counted. */
  readonly result: string | undefined;
}

/** `filetype: query`. */
export interface QueryJob {
  readonly kind: 'query';
  readonly connection: Connection;
  readonly database: string;
  readonly via: TransportName;
  readonly times: number;
  readonly needsConfirmation: boolean;
  readonly specified:
    | {
        readonly intervalMs: number;
        readonly concurrent: number;
        readonly statements: readonly QueryStatement[];
      }
    | undefined;
  /** `xxxx` in a statement stands for each child table's name. */
  readonly eachTable:
    | {
        readonly supertable: string;
        readonly intervalMs: number;
        readonly threads: number;
        readonly statements: readonly QueryStatement[];
      }
    | undefined;
}

/** The statements of one section of a subscribe file, and how they are consumed. */
export interface SubscriptionSet {
  /** Workers per statement. */
  readonly workers: number;
  readonly intervalMs: number;
  /** Stored progress is ignored. */
  readonly restarts: boolean;
  readonly keepsProgress: boolean;
  /** Consumes after which a worker resubscribes, and after which it ends; Infinity means never. */
  readonly resubscribeAfter: number;
  readonly endAfter: number;
  readonly statements: readonly QueryStatement[];
}

/** `filetype: subscribe`. */
export interface SubscribeJob {
  readonly kind: 'subscribe';
  readonly connection: Connection;
  readonly database: string;
  readonly needsConfirmation: boolean;
  readonly specified: SubscriptionSet | undefined;
  /** `xxxx` in a statement stands for each child table's name. */
  readonly eachTable: (SubscriptionSet & { readonly supertable: string }) | undefined;
}

/** `-s`: runs the statements of a file in order. */
export interface ScriptJob {
  readonly kind: 'script';
  readonly connection: Connection;
  readonly file: string;
  readonly encoding: string | undefined;
  readonly database: string | undefined;
}

/** Any kind of run. */
export type Job = InsertJob | QueryJob | SubscribeJob | ScriptJob;
