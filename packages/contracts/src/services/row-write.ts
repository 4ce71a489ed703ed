/** Typed rows for named tables: how prepared statements and tools write without SQL text. */
import {
  bool,
  count,
  list,
  optional,
  struct,
  text,
  u8,
  type Shape,
  type TypeOf,
} from '@tdnode/codec';
import { COLUMNS_MAX, TAGS_MAX, type SqlType, type TagValue } from '@tdnode/common';
import { MAX_ROW_WRITE_BYTES } from '../limits.ts';
import { batchOf, name, precision, tagValue } from '../values.ts';

/** On serverPort: takes `rowWrite` and returns `rowsWritten`. It is authorized like a statement. */
export const ROW_WRITE_PATH = '/rpc/sql/write';

/** Refusals that a result lists. */
export const MAX_ROW_REFUSALS = 100;
const MAX_SETS = 10_000;
const MAX_TABLES = 10_000;

const column = struct({
  /** Omitted: the table's column at the same position; the set must then have all columns. */
  name: optional(name),
  /** The coordinator checks it, and names the column if it is unknown. */
  type: u8 as Shape<SqlType>,
});
export type RowSetColumn = TypeOf<typeof column>;

const table = struct({
  name,
  /** How many rows of the batch it has, after those of the tables before it. With 0 it is only created. */
  rows: count,
  /** Used only if the table is created. */
  tags: list(tagValue, TAGS_MAX),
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
  tagNames: optional(list(name, TAGS_MAX)),
  /** The unit of TIMESTAMP values, which are ticks since 1970. Without it, the database's. */
  precision: optional(precision),
  columns: list(column, COLUMNS_MAX),
  tables: list(table, MAX_TABLES),
  /** One vector per column. */
  batch: batchOf(MAX_ROW_WRITE_BYTES, { isTrusted: false }),
});

/** Rows of one or more tables of a database that share their columns. Columns that it leaves out are NULL. */
export interface RowSet<Tag = TagValue> extends Omit<TypeOf<typeof rowSet>, 'tables'> {
  readonly tables: readonly RowSetTable<Tag>[];
}

/** The request. */
export const rowWrite = struct({
  sets: list(rowSet, MAX_SETS),
  /** Whether the valid rows are stored when others are refused. Otherwise the first refusal fails the write, as in SQL. */
  isPartial: bool,
});

/**
 * One write. A value is stored as it is or refused: numbers convert between types, and timestamps between precisions, only without
 * loss, except for rounding to FLOAT. A missing table or column, a column of another kind and an unfit tag fail the whole write.
 */
export interface RowWrite<Tag = TagValue> extends Omit<TypeOf<typeof rowWrite>, 'sets'> {
  readonly sets: readonly RowSet<Tag>[];
}

/** A row that was not stored. */
const refusal = struct({
  table: name,
  /** Its position in the write, counted from 1 through all sets. */
  row: count,
  reason: text(4096),
});
export type RowRefusal = TypeOf<typeof refusal>;

/** What became of a write: each of its rows is in one of the three counts. */
export const rowsWritten = struct({
  /** Rows accepted. Where a timestamp exists already, the database's `update` option applies. */
  rows: count,
  /** Rows older than the database's `keep`. */
  expired: count,
  /** Rows refused for another reason. */
  refused: count,
  /** The first of those. */
  refusals: list(refusal, MAX_ROW_REFUSALS),
});
export type RowsWritten = TypeOf<typeof rowsWritten>;
