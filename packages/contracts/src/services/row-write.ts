/** Typed rows for named tables: how prepared statements and tools write without SQL text. */
import {
  blob,
  bool,
  count,
  list,
  oneOf,
  optional,
  struct,
  text,
  transient,
  u8,
  type Shape,
  type TypeOf,
} from '@tdnode/codec';
import {
  COLUMNS_MAX,
  type DuplicateOptions,
  type SqlType,
  type SubmitMode,
  type TagValue,
} from '@tdnode/common';
import { MAX_ROW_WRITE_BYTES } from '../limits.ts';
import { batchOf, name, precision, tagList, tagValues } from '../values.ts';

/**
 * HTTP path that takes `rowWrite` and returns `rowsWritten`. It is authorized like a
 * statement.
 */
export const ROW_WRITE_PATH = '/rpc/sql/write';
/** The same with the rule `overwrite`. */
export const ROW_OVERWRITE_PATH = '/rpc/sql/overwrite';
/** Takes `rowImport` and returns `rowsImported`. */
export const ROW_IMPORT_PATH = '/rpc/sql/import';

/** The request header for `RowWrite.isChildrenOnly`. */
export const CHILDREN_ONLY_HEADER = 'x-taos-children-only';

/** The request header for `RowWrite.refusesExpired`. Releases before 0.8.0 ignore it. */
export const REFUSES_EXPIRED_HEADER = 'x-taos-refuses-expired';

/**
 * In a request, it asks for `RowWrite.listsRefused`. In a response, it says that the body is
 * `rowsWrittenWithList`.
 */
export const REFUSED_ROWS_HEADER = 'x-taos-refused-rows';

/** Maximum number of rejected rows that a result lists. */
export const MAX_ROW_REFUSALS = 100;
const MAX_SETS = 10_000;
/** Maximum number of tables in one set. */
export const MAX_ROW_SET_TABLES = 10_000;

const column = struct({
  /** If omitted, the table's column at the same position; the set must then have all columns. */
  name: optional(name),
  /** The coordinator checks it, and names the column if it is unknown. */
  type: u8 as Shape<SqlType>,
});
export type RowSetColumn = TypeOf<typeof column>;

const table = struct({
  name,
  /**
   * Its number of rows in the batch, which follow those of the previous tables. With 0, the table
   * is only created.
   */
  rows: count,
  /** Used only if the table is created. */
  tags: tagValues,
});

/** Within a dnode, tags may be in a form that the coordinator has yet to convert. */
export interface RowSetTable<Tag = TagValue> extends Omit<TypeOf<typeof table>, 'tags'> {
  readonly tags: readonly Tag[];
}

const rowSet = struct({
  db: name,
  /** Missing tables are created from this supertable. Without it, they are an error. */
  supertable: optional(name),
  /** The tags that the tables give values for. Without it, all tags in their order. */
  tagNames: optional(tagList(name)),
  /** The unit of TIMESTAMP values, which are ticks since 1970. Without it, the database's. */
  precision: optional(precision),
  columns: list(column, COLUMNS_MAX),
  tables: list(table, MAX_ROW_SET_TABLES),
  /** One vector per column. */
  batch: batchOf(MAX_ROW_WRITE_BYTES, { isTrusted: false }),
});

/** Rows of one or more tables of a database that share their columns. Omitted columns are NULL. */
export interface RowSet<Tag = TagValue> extends Omit<TypeOf<typeof rowSet>, 'tables'> {
  readonly tables: readonly RowSetTable<Tag>[];
  /** If set, a table with another supertable or schema fails the write. */
  readonly schemaUid?: number;
  /** Whether the tables of `supertable` are found by their tags. Names then only name new ones. */
  readonly isByTags?: boolean;
  /** Whether a NULL of the batch stands for an omitted value, which erases nothing. Default: none does. */
  readonly isOmitted?: (column: number, row: number) => boolean;
}

/** The shape of a `RowWrite`. */
export const rowWrite = struct({
  sets: list(rowSet, MAX_SETS),
  /**
   * Whether the valid rows are stored when others are rejected. Otherwise the first invalid row
   * fails the write, as in SQL.
   */
  isPartial: bool,
});

/**
 * One write of typed rows. A value is stored exactly or rejected: conversions between number types
 * and between timestamp precisions must be lossless, except for rounding to FLOAT. A missing table
 * or column, a column of an incompatible type, or an invalid tag fails the whole write.
 */
export interface RowWrite<Tag = TagValue>
  extends Omit<TypeOf<typeof rowWrite>, 'sets'>, DuplicateOptions {
  readonly sets: readonly RowSet<Tag>[];
  /** Whether an existing table must belong to the `supertable` of its set. */
  readonly isChildrenOnly?: boolean;
  /** Whether a new table needs a name that SQL can write. Existing tables may have any. */
  readonly checksNewNames?: boolean;
  /** Whether the result has `refusedRows`. */
  readonly listsRefused?: boolean;
  /** Whether a partial write refuses the rows that are older than their supertable's `keep`. Any other fails for them. */
  readonly refusesExpired?: boolean;
  /** Whether the result has `imported`. */
  readonly isImport?: boolean;
  /** For a pipe, the id of the database that the rows come from. The write ends once they are final. */
  readonly copiedFrom?: number;
  /** Default: `insert`. */
  readonly mode?: SubmitMode;
}

/** Rows of a file. Those that are valid are stored, and the result gives a reason for each other. */
export const rowImport = struct({
  set: rowSet,
  rule: optional(oneOf('ignore', 'overwrite')),
  /** See `RowSet.isByTags`. */
  isByTags: bool,
  /** By column, a byte for each row: 1 if it omits the value. Empty for a column that no row omits. */
  omitted: list(blob(MAX_ROW_WRITE_BYTES), COLUMNS_MAX),
});
export type RowImport = TypeOf<typeof rowImport>;

/** A row that was not stored. */
const refusal = struct({
  table: name,
  /** Its 1-based position in the write, across all sets. */
  row: count,
  reason: text(4096),
});
export type RowRefusal = TypeOf<typeof refusal>;

/** What became of the rows of an import. */
export const rowsImported = struct({
  /** All rows that were not stored, by their positions in the batch, from 0. */
  refusals: list(
    struct({ reason: text(4096), rows: list(count, MAX_ROW_WRITE_BYTES) }),
    MAX_ROW_WRITE_BYTES,
  ),
  /** The other rows whose timestamps existed, and were kept. Undefined if vnodes cannot count them yet. */
  discarded: optional(count),
  warning: optional(text(4096)),
});
export type RowsImported = TypeOf<typeof rowsImported>;

/** The result of a write. Each row is in exactly one of the three counts. */
export const rowsWritten = struct({
  /** Rows accepted. Where a timestamp exists already, the database's `update` option applies. */
  rows: count,
  /** Rows older than the database's `keep`. */
  expired: count,
  /** Rows rejected for another reason. */
  refused: count,
  /** The first few of the rejected rows. */
  refusals: list(refusal, MAX_ROW_REFUSALS),
  /** Those of `rows` that the rule `ignore` has discarded, if any. Sent as `DISCARDED_HEADER`. */
  discarded: transient<number>(),
  /**
   * A warning about rows that are stored, but that queries will not count. Sent as
   * `WARNING_HEADER`.
   */
  warning: transient<string>(),
  /** If asked for, the positions of all expired and rejected rows, ascending and from 1. */
  refusedRows: transient<readonly number[]>(),
  /** See `RowWrite.isImport`. */
  imported: transient<Pick<RowsImported, 'refusals' | 'discarded'>>(),
});
export type RowsWritten = TypeOf<typeof rowsWritten>;

/** The result of a write with its `refusedRows`. */
export const rowsWrittenWithList = struct({
  written: rowsWritten,
  refusedRows: list(count, MAX_ROW_WRITE_BYTES),
});
