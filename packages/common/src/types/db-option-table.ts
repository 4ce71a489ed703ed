/**
 * The options of `create database`, each declared once. The parser, the checks, `show`, the defaults
 * of taos.cfg, restores, taosdump and the reference follow from this table. A new option needs a row
 * here, and its place in the two encodings of `DbOptions`, for which the compiler asks.
 */
import { SYNCED_WAL, type DbOptions } from './db-options.ts';
import { SqlType } from './sql-type.ts';

/** The longest retention, in days. */
export const KEEP_MAX = 365_000;

/** How the value of an option is written. */
export type DbOptionSyntax =
  | 'integer'
  /** An integer that may be quoted, as TDengine 3 allows. */
  | 'count'
  /** A number of days, or a duration. */
  | 'days'
  /** Up to three of those. */
  | 'keep'
  /**
   * A period limit is in seconds or a duration, and a size limit is in KiB. For both, zero and
   * TDengine's -1 mean no limit.
   */
  | 'period limit'
  | 'size limit'
  /** A size with a unit, which is held in bytes. */
  | 'size'
  | 'precision';

/** One row of the table. */
export interface DbOption {
  readonly name: string;
  readonly syntax: DbOptionSyntax;
  /**
   * The option's field in `DbOptions`. An option without one is either stored in an mnode record of
   * its own, or ignored.
   */
  readonly field?: Exclude<keyof DbOptions, InternalField>;
  /** Inclusive. */
  readonly range?: readonly [number, number];
  /** It applies unless taos.cfg has a parameter with the name of `field`. */
  readonly default: number | string;
  /** TDengine 2.1 refuses to alter some that TDengine 3 can. */
  readonly isAlterable: boolean | 'in dialect 3';
  /** The feature level from which a cluster can store it; omitted if every running cluster can. */
  readonly level?: number;
  /**
   * When `show create database` prints the option. TDengine 2.1 prints only a few. An option that
   * 2.1 lacks counts as unset while it is 0, and is then neither stored nor printed.
   */
  readonly printed: 'always' | 'in dialect 3' | 'if set' | 'never';
  /** Its column in `show databases`. Only root sees those that are not public. */
  readonly column?: {
    readonly name: string;
    readonly type: SqlType;
    /** The width of a text. */
    readonly bytes?: number;
    readonly isPublic?: true;
  };
  /**
   * The option's name in the error for a value out of range. Set only if in TDengine the client
   * raises that error instead of the server.
   */
  readonly clientName?: string;
  /** Replaces the range in the server's error. */
  readonly expected?: string;
  /** For the reference, in Markdown. `default` and `range` replace the plain values. */
  readonly doc: { readonly meaning: string; readonly default?: string; readonly range?: string };
}

/** The fields of `DbOptions` that no statement names. */
type InternalField = 'alteredUpdate' | 'tracksRemovals' | 'sizeShare';

/** In the order of `show databases`. */
const table = [
  {
    name: 'replica',
    syntax: 'integer',
    field: 'replica',
    range: [1, 3],
    default: 1,
    isAlterable: true,
    printed: 'always',
    column: { name: 'replica', type: SqlType.SMALLINT },
    clientName: 'replications',
    doc: {
      default: '3 in a cluster with three dnodes or more, otherwise 1',
      meaning: 'copies, each on its own dnode; new ones fill in the background',
    },
  },
  {
    name: 'quorum',
    syntax: 'integer',
    field: 'quorum',
    range: [1, 2],
    default: 1,
    isAlterable: true,
    printed: 'always',
    column: { name: 'quorum', type: SqlType.SMALLINT },
    clientName: 'quorum',
    doc: {
      default: '1; [2 with three replicas](#the-quorum-follows-the-replicas)',
      range: '1–2, ≤ `replica`',
      meaning:
        'replicas that hold a write before it is acknowledged; with `replica 3` or unsynced writes, 1 [can lose the newest](../operate/durability.md#weaker-options) in a failover',
    },
  },
  {
    name: 'days',
    syntax: 'days',
    field: 'days',
    range: [1, 3650],
    default: 10,
    isAlterable: false,
    printed: 'always',
    column: { name: 'days', type: SqlType.SMALLINT },
    clientName: 'daysPerFile',
    doc: {
      default: '10, or `keep` if that is less',
      meaning:
        'days per time partition; rows further than this in the future are rejected, unless `future` allows them',
    },
  },
  {
    name: 'keep',
    syntax: 'keep',
    field: 'keep',
    range: [1, KEEP_MAX],
    default: 3650,
    isAlterable: true,
    printed: 'in dialect 3',
    column: { name: 'keep0,keep1,keep(D)', type: SqlType.BINARY, bytes: 24, isPublic: true },
    doc: {
      range: `\`days\`–${KEEP_MAX}; from 1 if \`future\` or \`max_size\` is set`,
      meaning:
        '[retention](../automate/retention.md) in days; older rows are rejected and expire. Of a list such as `30,90,365`, the largest counts',
    },
  },
  {
    name: 'cache',
    syntax: 'integer',
    field: 'cache',
    range: [1, 128],
    default: 16,
    isAlterable: false,
    printed: 'in dialect 3',
    column: { name: 'cache(MB)', type: SqlType.INT },
    clientName: 'cacheBlockSize',
    doc: { meaning: 'MB per memory block' },
  },
  {
    name: 'blocks',
    syntax: 'integer',
    field: 'blocks',
    range: [3, 10_000],
    default: 6,
    isAlterable: true,
    printed: 'always',
    column: { name: 'blocks', type: SqlType.INT },
    doc: {
      meaning:
        'blocks per vnode; the memtable is flushed at a third of `cache` × `blocks`, or earlier under [memory pressure](../operate/sizing.md#memory)',
    },
  },
  {
    name: 'minrows',
    syntax: 'integer',
    field: 'minRows',
    range: [10, 1000],
    default: 100,
    isAlterable: 'in dialect 3',
    printed: 'in dialect 3',
    column: { name: 'minrows', type: SqlType.INT },
    doc: {
      meaning:
        'a table with fewer rows than this, or than an eighth of `maxrows`, shares a file block with others',
    },
  },
  {
    name: 'maxrows',
    syntax: 'integer',
    field: 'maxRows',
    range: [200, 10_000],
    default: 4096,
    isAlterable: false,
    printed: 'in dialect 3',
    column: { name: 'maxrows', type: SqlType.INT },
    doc: { meaning: 'the most rows in a file block' },
  },
  {
    name: 'wal',
    syntax: 'integer',
    field: 'walLevel',
    range: [0, 2],
    default: SYNCED_WAL.walLevel,
    isAlterable: true,
    printed: 'in dialect 3',
    column: { name: 'wallevel', type: SqlType.TINYINT },
    clientName: 'walLevel',
    doc: {
      meaning:
        '`wal 2 fsync 0` syncs the WAL before each acknowledgement ([durability](../operate/durability.md)); 0 does not disable the WAL',
    },
  },
  {
    name: 'fsync',
    syntax: 'integer',
    field: 'fsync',
    range: [0, 180_000],
    default: SYNCED_WAL.fsync,
    isAlterable: true,
    printed: 'in dialect 3',
    column: { name: 'fsync', type: SqlType.INT },
    clientName: 'fsyncPeriod',
    doc: {
      default: '0; [3000 with `wal 1`](#fsync-follows-wal)',
      meaning: 'ms between WAL syncs; 0 with `wal 1` means 1000',
    },
  },
  {
    name: 'comp',
    syntax: 'integer',
    field: 'comp',
    range: [0, 2],
    default: 2,
    isAlterable: true,
    printed: 'in dialect 3',
    column: { name: 'comp', type: SqlType.TINYINT },
    clientName: 'compression',
    doc: { meaning: 'compression: none, column encodings, or encodings plus a general compressor' },
  },
  {
    name: 'cachelast',
    syntax: 'integer',
    field: 'cacheLast',
    range: [0, 3],
    default: 0,
    isAlterable: true,
    printed: 'in dialect 3',
    column: { name: 'cachelast', type: SqlType.TINYINT },
    doc: { meaning: 'stored and shown, but has no effect' },
  },
  {
    name: 'precision',
    syntax: 'precision',
    field: 'precision',
    default: 'ms',
    isAlterable: false,
    printed: 'in dialect 3',
    column: { name: 'precision', type: SqlType.BINARY, bytes: 3, isPublic: true },
    doc: { default: "`'ms'`", range: "`'ms'`, `'us'`, `'ns'`", meaning: 'timestamp unit' },
  },
  {
    name: 'update',
    syntax: 'integer',
    field: 'update',
    range: [0, 2],
    default: 2,
    isAlterable: true,
    printed: 'in dialect 3',
    column: { name: 'update', type: SqlType.TINYINT, isPublic: true },
    doc: {
      meaning:
        '[duplicate timestamps](../write/insert.md#duplicate-timestamps): discard, replace or merge',
    },
  },
  {
    name: 'future',
    syntax: 'days',
    field: 'future',
    range: [0, 36_500],
    default: 0,
    isAlterable: true,
    printed: 'if set',
    doc: {
      meaning:
        'days ahead of the clock that a timestamp may be, for forecasts; at least `days` are always accepted',
    },
  },
  {
    name: 'vgroups',
    syntax: 'count',
    field: 'vgroups',
    range: [0, 1024],
    default: 0,
    isAlterable: true,
    printed: 'if set',
    doc: {
      meaning:
        '[vgroups over which tables are spread evenly](#vgroups); 0 leaves that to [the cluster](../operate/balancing.md)',
    },
  },
  {
    name: 'max_size',
    syntax: 'size',
    field: 'maxSize',
    default: 0,
    isAlterable: true,
    printed: 'if set',
    doc: {
      range: '0, or a size such as `20GB`',
      meaning:
        '[the size above which the oldest rows are removed](../automate/retention.md#a-size-limit); 0 means no limit',
    },
  },
  {
    name: 'wal_retention_period',
    syntax: 'period limit',
    default: 0,
    isAlterable: true,
    printed: 'if set',
    doc: {
      meaning:
        'seconds for which [subscribers can read](../automate/topics.md#retention) a change; 0 means `feedKeep`',
    },
  },
  {
    name: 'wal_retention_size',
    syntax: 'size limit',
    default: 0,
    isAlterable: true,
    printed: 'if set',
    doc: { meaning: 'KiB of WAL that a vnode keeps for them; 0 means `feedMaxSize`' },
  },
  {
    name: 'expire_tables',
    syntax: 'integer',
    range: [0, 1],
    default: 0,
    isAlterable: true,
    printed: 'if set',
    expected: '0 or 1; keep sets the number of days',
    doc: {
      meaning:
        '[drops child tables whose rows have all expired](../automate/retention.md#expiry-of-tables)',
    },
  },
  {
    name: 'ctime',
    syntax: 'integer',
    range: [30, 40_960],
    default: 3600,
    isAlterable: false,
    printed: 'never',
    clientName: 'commitTime',
    doc: { meaning: 'accepted and ignored' },
  },
] as const satisfies readonly DbOption[];

type Row = (typeof table)[number];

/** The names of the options that the mnode keeps apart from `DbOptions`. */
export type SeparateDbOption = Exclude<Row, { field: string } | { printed: 'never' }>['name'];

/** All options. */
export const DB_OPTIONS: readonly DbOption[] = table;

const byName = new Map(DB_OPTIONS.map((option) => [option.name, option]));

/** Undefined for any other word. */
export function findDbOption(name: string): DbOption | undefined {
  return byName.get(name);
}

/** Returns the default, minimum and maximum of an option, for its parameter in taos.cfg. */
export function dbOptionBounds(
  name: Extract<Row, { range: unknown }>['name'],
): [number, number, number] {
  const option = byName.get(name)!;
  return [Number(option.default), ...option.range!];
}

/** Returns the options of a database that is created without any. `configured` is taos.cfg. */
export function defaultDbOptions(configured: Readonly<Record<string, unknown>> = {}): DbOptions {
  const entries = DB_OPTIONS.flatMap(({ field, syntax, printed, default: usual }) => {
    if (field === undefined || printed === 'if set') return [];
    const value = configured[field] ?? usual;
    return [[field, syntax === 'keep' ? [value, value, value] : value]];
  });
  return Object.fromEntries(entries) as DbOptions;
}
