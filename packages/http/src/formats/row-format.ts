/** The interface between `RowStream` and the row formats: JSON (2.1 and 3), CSV and Arrow. */
import type { Batch, TimeZone } from '@tdnode/common';
import type { SqlResult } from '@tdnode/coordinator';

/** A query's result. */
export type RowsResult = Extract<SqlResult, { kind: 'rows' }>;

/**
 * How TIMESTAMP is printed by `/rest/sql`, `/rest/sqlutc`, `/rest/sqlt` and TDengine 3,
 * respectively.
 */
export type TimeForm = 'local' | 'utc' | 'epoch' | 'rfc3339';

/** The form and time zone of printed timestamps. */
export interface TimeOptions {
  readonly form: TimeForm;
  readonly zone: TimeZone;
}

/**
 * Encodes one result, batch by batch. Rows are atomic: `encode` stops before the first one that
 * might not fit.
 */
export interface RowFormat {
  readonly contentType: string;
  /** Written before the rows. */
  readonly prefix: string | Uint8Array;
  /** Sets the batch for the following `encode` calls. */
  begin(batch: Batch): void;
  /** Whether rows before index `rows` remain to be encoded. */
  hasMore(rows: number): boolean;
  /** Upper bound on the size of the next row; an empty buffer needs at least this capacity. */
  nextRowBytes(): number;
  /**
   * Writes rows before index `rows` at `p` while they are certain to fit. Returns the end position.
   */
  encode(out: Uint8Array, p: number, rows: number): number;
  /** Written after the rows. */
  suffix(rows: number, truncated: boolean, warning?: string): string | Uint8Array;
}
