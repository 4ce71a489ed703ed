import type {
  Batch,
  BlockCursor,
  LatestRows,
  NeedsRows,
  Reach,
  RunBatch,
  SqlType,
  TablePrefetch,
  TagValue,
  Vector,
} from '@tdnode/common';
import type { FeedPosition, TimeRange } from '@tdnode/contracts';

export type {
  BatchRuns,
  BlockCursor,
  BlockSummary,
  ColumnStats,
  LatestRows,
  RunBatch,
  ScanBlock,
  ValueRange,
} from '@tdnode/common';

export interface ScanTable {
  readonly uid: number;
  readonly tid: number;
  readonly name: string;
  /** The name as UTF-8, if the table has it in that form already. */
  nameBytes?(): Uint8Array;
  /** The value of the supertable's tag with this colId; NULL if the table predates the tag. */
  tag(colId: number): TagValue;
}

/** A pseudo colId for the table's name, usable in place of a tag's. */
export const TABLE_NAME = -1;

/** A filter's test on one tag, or on the table name. */
export interface TagTest {
  readonly colId: number;
  readonly passes: (value: TagValue) => boolean;
  /** The values that pass, if the filter lists them. */
  readonly equal?: readonly TagValue[];
}

export interface ScanSpec {
  /** The columns to read besides the time column. A column that a block lacks reads as all NULL. */
  readonly colIds: readonly number[];
  /** The planned type of each, since a vnode may not know of a column yet, or any longer. */
  readonly columns: readonly { readonly type: SqlType }[];
  /** The inclusive range of stored times to read. */
  readonly from: number;
  readonly to: number;
  readonly descending: boolean;
  /**
   * For each of `colIds`, whether only its NULL flags are needed, so that its strings may be
   * returned empty. If omitted, all columns are read in full.
   */
  readonly nullsOnly?: readonly boolean[] | undefined;
  /** If omitted, every block is expected to be decoded. */
  readonly needsRows?: NeedsRows | undefined;
  /** Whether the rows before the cut-off are returned too; see `Scan.retention`. */
  readonly readsExpired?: boolean;
}

/** The columns and the time range of which the latest values are wanted. */
export interface LatestSpec extends Pick<ScanSpec, 'colIds' | 'columns' | 'from' | 'to'> {
  /** For each of `colIds`, whether the newest value that is not NULL is wanted, instead of the newest row's. */
  readonly skipsNulls: readonly boolean[];
}

/** Tables that all have different values of some keys, sorted by those values. */
export interface KeyOrder {
  /** Ascending. */
  readonly tids: Uint32Array;
  /** The positions in `tids`, in the order of the keys. */
  readonly positions: Uint32Array;
  /** The keys, in that order. */
  readonly keys: readonly Batch[];
  readonly bytes: number;
}

/** Keeps orders of a supertable's tables for later queries, until a name or a tag changes. It may drop them at any time. */
export interface KeyOrderCache {
  get(name: string): KeyOrder | undefined;
  set(name: string, order: KeyOrder): void;
}

/** Reads many tables of one schema at a time. A set of tables is an array of ascending tids, and is not empty. */
export interface TableSets {
  /** The tables of `Scan.childTables`, a few thousand at a time. Some arrays may be empty. */
  childTids(supertableUid: number, tests: readonly TagTest[]): Iterable<Uint32Array>;
  tableAt(tid: number): ScanTable;
  /** One tag of each table, or with `TABLE_NAME` its name. */
  tags(tids: Uint32Array, colId: number, type: SqlType): Vector;
  keyOrders(supertableUid: number): KeyOrderCache | undefined;
  /**
   * Reads rows in no particular order. It yields undefined at yield points, and a batch is valid
   * until the next step. Returns undefined if reading table by table is as fast.
   */
  openBatches(tids: Uint32Array, spec: ScanSpec): Iterable<RunBatch | undefined> | undefined;
  /** Gets the latest values without a cursor, and yields at yield points. Undefined if the tables must be read. */
  latest(tids: Uint32Array, spec: LatestSpec): Generator<undefined, LatestRows> | undefined;
}

/**
 * The interface through which a fragment reads rows. The vnode implements it over memtables and
 * segment files, and tests over plain arrays.
 *
 * All calls are synchronous. Tables come in ascending tid. A cursor returns a table's rows in time
 * order, each once (duplicates are already resolved according to `update`), in blocks of at most
 * `maxRows` rows. With `descending` the blocks come in reverse order, but rows within a block
 * always ascend. A block and everything that it returns are valid until the cursor's next step. The
 * caller that opens a cursor must close it.
 *
 * Times are stored times (`@tdnode/common`): ticks, or in nanosecond databases doubles that sort
 * like the ticks.
 */
export interface Scan {
  /**
   * An upper bound of the scan's total number of rows, and at least 1. Only a scan of few rows
   * needs to give it.
   */
  readonly maxRows?: number;
  /** The table with this uid, or undefined if this vnode does not have it. */
  table(uid: number): ScanTable | undefined;
  /**
   * The child tables of a supertable, ascending by tid. Those that fail one of the tests may be
   * omitted.
   */
  childTables(supertableUid: number, tests?: readonly TagTest[]): Iterable<ScanTable>;
  /** The number of child tables that a supertable has in this vnode. */
  childTableCount(supertableUid: number): number;
  /**
   * Reads hide a schema's rows before `cutoff`, and `keep` has removed none from `removedBefore` on.
   * Either may be -Infinity, or the later one. Only `removedBefore` may change during a scan.
   */
  retention?(schemaUid: number): { readonly cutoff: number; readonly removedBefore: number };
  open(table: ScanTable, spec: ScanSpec): BlockCursor;
  /**
   * Begins to load from disk what cursors on these tables of one schema will read. The tids ascend.
   * Undefined if there is nothing to load.
   */
  prefetch?(tids: Uint32Array, spec: ScanSpec, reach: Reach): TablePrefetch | undefined;
  /** Omitted by a scan that can only go table by table. */
  readonly sets?: TableSets | undefined;
  /**
   * Ranges that cover the times of a schema's rows that were written or deleted from a position of
   * the change feed on. Undefined if they are not known.
   */
  changedSince?(
    schemaUid: number,
    position: FeedPosition | undefined,
  ): readonly TimeRange[] | undefined;
  /** The number of a table's rows in `[from, to]`; undefined if that takes a scan. */
  countRows(table: ScanTable, from: number, to: number): number | undefined;
}
