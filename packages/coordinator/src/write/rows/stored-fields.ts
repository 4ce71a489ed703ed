/** A table's schema as rows are read against it: fields take the kinds of the columns that they go into. */
import type { Column, Schema } from '@tdnode/common';

/** Replaced, never changed, when the schema changes. */
export interface StoredFields {
  readonly schema: Schema;
  readonly schemaUid: number;
  /** See `TableMeta.keepDays`. */
  readonly keepDays?: number | undefined;
  /** A write cannot add or widen columns. */
  readonly isLocked?: boolean;
  /** The columns after the timestamp, by the names that rows use for them. */
  readonly fields: ReadonlyMap<string, Column>;
}
