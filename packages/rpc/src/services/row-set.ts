/** Typed rows for named tables: how prepared statements and tools write without SQL text. */
import type { Batch, Precision, SqlType, TagValue } from '@tdnode/common';

/** A column of a row set. */
export interface RowSetColumn {
  /** The table's column of that name. Without a name, the one at the same position; the set must then have all columns. */
  readonly name?: string;
  readonly type: SqlType;
}

/** A table of a row set. */
export interface RowSetTable<Tag = TagValue> {
  readonly name: string;
  /** How many rows of the batch it has, after those of the tables before it. With 0 it is only created. */
  readonly rows: number;
  /** Used only if the table is created. */
  readonly tags: readonly Tag[];
}

/** Rows of one or more tables of a database that share their columns. Columns that it leaves out are NULL. */
export interface RowSet<Tag = TagValue> {
  readonly db: string;
  /** Missing tables are created from this supertable. Without it, they are an error. */
  readonly supertable?: string;
  /** The tags that the tables give values for. Without it, all tags in their order. */
  readonly tagNames?: readonly string[];
  /** The unit of TIMESTAMP values, which are ticks since 1970. Without it, the database's. */
  readonly precision?: Precision;
  readonly columns: readonly RowSetColumn[];
  readonly tables: readonly RowSetTable<Tag>[];
  /** One vector per column. */
  readonly batch: Batch;
}

/**
 * One write. A value is stored as it is or refused: numbers convert between types, and timestamps between precisions, only without
 * loss, except for rounding to FLOAT. A missing table or column, a column of another kind and an unfit tag fail the whole write.
 */
export interface RowWrite<Tag = TagValue> {
  readonly sets: readonly RowSet<Tag>[];
  /** Whether the valid rows are stored when others are refused. Otherwise the first refusal fails the write, as in SQL. */
  readonly isPartial: boolean;
}

/** A row that was not stored. */
export interface RowRefusal {
  readonly table: string;
  /** Its position in the write, counted from 1 through all sets. */
  readonly row: number;
  readonly reason: string;
}

/** Refusals that a result lists. */
export const MAX_ROW_REFUSALS = 100;

/** What became of a write: each of its rows is in one of the three counts. */
export interface RowsWritten {
  /** Rows accepted. Where a timestamp exists already, the database's `update` option applies. */
  readonly rows: number;
  /** Rows older than the database's `keep`. */
  readonly expired: number;
  /** Rows refused for another reason. */
  readonly refused: number;
  /** The first of those. */
  readonly refusals: readonly RowRefusal[];
}
