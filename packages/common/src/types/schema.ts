/** Columns, tags and schemas as mnode, vnode and query share them. */
import type { SqlType } from './sql-type.ts';

/** Time precision of a database: ticks of 1 ms, 1 µs or 1 ns. */
export type Precision = 'ms' | 'us' | 'ns';

/** A column or tag of a schema. */
export interface Column {
  readonly name: string;
  readonly type: SqlType;
  /**
   * The declared length: the width of a fixed-width type, the maximum bytes for BINARY, VARBINARY
   * and JSON, and the maximum characters for NCHAR.
   */
  readonly bytes: number;
  /**
   * Never reused within a schema, so that rows stored under an older schema still refer to the
   * right column. The time column is 1.
   */
  readonly colId: number;
}

/** The columns and tags of a supertable or normal table, at one version. */
export interface Schema {
  /**
   * Incremented by each change of the schema. Stored rows record the schema version that they were
   * written under.
   */
  readonly version: number;
  /** The first is the primary time column. */
  readonly columns: readonly Column[];
  /**
   * The tags of a supertable; empty for a normal table. Their ids are independent of the column
   * ids.
   */
  readonly tags: readonly Column[];
}

/** The kinds of tables; `stable` is a supertable. */
export type TableKind = 'normal' | 'child' | 'stable';

/** One tag value: numbers and BOOL (0/1) as number, 64-bit values beyond ±2⁵³ as bigint, strings as bytes (UTF-8). */
export type TagValue = null | number | bigint | Uint8Array;
