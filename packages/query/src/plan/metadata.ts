/**
 * What the planner must know of the world: metadata of the tables named in the statement, the clock, the
 * time zone; and the terms that logical and physical plans share.
 */
import type { Precision, Schema, SqlDialect, SqlType, TableKind, TimeZone } from '@tdnode/common';
import type { TimeRange } from '@tdnode/contracts';

/** A table or stable as the mnode describes it. */
export interface PlanTable {
  readonly uid: number;
  readonly db: string;
  readonly name: string;
  readonly kind: TableKind;
  /** 0 for a stable. */
  readonly vgId: number;
  /** Shared between the child tables of a stable. */
  readonly schema: Schema;
}

/** A table that no vnode has: rows known when the plan is made. */
export interface Listing {
  readonly columns: readonly PlanColumn[];
  /** Times are ms since 1970. */
  readonly rows: readonly (readonly (number | string | null)[])[];
}

/** Everything a plan depends on besides the statement. */
export interface PlanEnvironment {
  /** The table, or undefined when there is none such; `db` undefined means the session's database. */
  table(db: string | undefined, name: string): PlanTable | undefined;
  /** The rows of a table of `information_schema`; undefined: it is none of these. */
  listing?(db: string | undefined, name: string): Listing | undefined;
  /** The vgroups of a database. */
  vgroups(db: string): readonly number[];
  /** The session's database, or undefined. */
  readonly db: string | undefined;
  readonly user: string;
  readonly dialect: SqlDialect;
  /** What `server_version()` and `client_version()` answer. */
  readonly version: string;
  /** Precision of the database of the tables. */
  readonly precision: Precision;
  readonly timeZone: TimeZone;
  /** The statement's `now`, a stored time of `precision`. */
  readonly now: number;
  /** Heads of `last(*)` are the bare column names (keepColumnName). */
  readonly keepColumnName: boolean;
  /** Bytes a query may hold at the coordinator and in each fragment. */
  readonly memoryBudgetBytes: number;
  /** The cluster's; what came later runs at the coordinator. Omitted: that of this build. */
  readonly featureLevel?: number;
}

/** Head of a result column. */
export interface PlanColumn {
  readonly name: string;
  readonly type: SqlType;
  readonly bytes: number;
  /** DOUBLE only: reckoned from values, not one of them, so that its last digits say nothing. */
  readonly isReckoned?: boolean;
}

export interface RowLimit {
  /** Undefined: all. */
  readonly limit: number | undefined;
  readonly offset: number;
}

/** The order of an aggregate's rows. */
export interface AggregateOrder {
  readonly groups: 'ascending' | 'descending' | 'appearance';
  readonly windowsDescending: boolean;
  /** The entries of `top` and its like in one window; later keys break ties. Empty: by time. */
  readonly entries: readonly { readonly by: 'time' | 'value'; readonly descending: boolean }[];
}

/** The times whose windows are filled. */
export interface FillRange extends TimeRange {
  /** No upper bound is written: `to` is now, and windows go on to the last row where that is later. */
  readonly isOpen: boolean;
  /** `fill(null_open)` and its like: `from` may be `MIN_TIME`, and then each group starts at its first window. */
  readonly allowsOpenStart: boolean;
}

/** The rows that a window function sees. Offsets are from the current row, negative before it, and infinite if unbounded. */
export interface Frame {
  /** `range`: offsets are in values of the last sort key, and 0 includes all rows with equal keys. */
  readonly unit: 'rows' | 'range';
  readonly from: number;
  readonly to: number;
}

/**
 * `anti`: the left rows without a match. `single`: a left join that fails if a row has several matches. `mark`: each left row once,
 * with whether it has a match.
 */
export type JoinType = 'inner' | 'left' | 'full' | 'anti' | 'single' | 'mark';

/** Which right rows are near a left row: the nearest with `left op right`, or those within offsets in ticks. */
export type TimeMatch =
  | { readonly kind: 'asof'; readonly op: '>=' | '>' | '=' | '<' | '<=' }
  | { readonly kind: 'window'; readonly from: number; readonly to: number };
