/**
 * The planner's inputs (table metadata, the clock, the time zone), and the types that logical and
 * physical plans share.
 */
import type {
  LogicalType,
  Precision,
  Schema,
  SqlDialect,
  SqlType,
  TableKind,
  TimeZone,
} from '@tdnode/common';
import type { ParameterTypes } from '@tdnode/sql';
import type { Condition, JoinType, RightsChecked } from '@tdnode/contracts';

/** A table or supertable as the mnode describes it. */
export interface PlanTable {
  readonly uid: number;
  readonly db: string;
  readonly name: string;
  readonly kind: TableKind;
  /** 0 for a supertable. */
  readonly vgId: number;
  /** The uid of a child table's supertable. Default: `uid`. */
  readonly schemaUid?: number;
  /** Shared between the child tables of a supertable. */
  readonly schema: Schema;
  /** Its database's precision, if that is coarser than the statement's. */
  readonly coarserPrecision?: Precision;
  /** The intervals of its rollups, such as `1h`, if it has any. */
  readonly rollupIntervals?: readonly string[];
  /** The condition on the tags of the child tables that the user may read. Default: all. */
  readonly permitted?: Condition;
}

/** A column of a virtual table. */
export interface ListedColumn extends PlanColumn {
  /** `*` leaves it out. */
  readonly isHidden?: true;
}

/** A virtual table, whose rows are known at planning time. */
export interface Listing {
  readonly columns: readonly ListedColumn[];
  /** Times are ms since 1970. */
  readonly rows: readonly (readonly (number | string | null)[])[];
}

/** Everything a plan depends on besides the statement. */
export interface PlanEnvironment {
  /** Set if the statement is only described, so that its parameters have no values. */
  readonly parameterTypes?: ParameterTypes;
  /**
   * Looks up a table; undefined if it does not exist. An undefined `db` means the session's
   * database. `readers` is the field of that name in the table's `FromTable`.
   */
  table(
    db: string | undefined,
    name: string,
    readers?: readonly string[],
  ): RightsChecked<PlanTable> | undefined;
  /** The rows of an `information_schema` table; undefined for any other table. */
  listing?(db: string | undefined, name: string): Listing | undefined;
  /** The vgroups of a database. */
  vgroups(db: string): readonly number[];
  /** The session's database, or undefined. */
  readonly db: string | undefined;
  readonly user: string;
  readonly dialect: SqlDialect;
  /** The statement is stored, so it must go on running with arguments that a new one may not have. */
  readonly isStored?: boolean | undefined;
  /** The select finds the rows of an `update` or a `delete`, and its items are their new values. */
  readonly isCorrection?: boolean | undefined;
  /** The result of `server_version()` and `client_version()`. */
  readonly version: string;
  /** The finest precision among the databases of the tables. */
  readonly precision: Precision;
  readonly timeZone: TimeZone;
  /** The statement's `now`, a stored time of `precision`. */
  readonly now: number;
  /**
   * No row or rollup state that the statement can read is older than this many days. Default: the
   * longest `keep`.
   */
  readonly historyDays?: number | undefined;
  /** Whether the result columns of `last(*)` get the bare column names. */
  readonly keepColumnName: boolean;
  /** Bytes a query may hold at the coordinator and in each fragment. */
  readonly memoryBudgetBytes: number;
  /**
   * The cluster's feature level; newer features run at the coordinator. Defaults to this build's
   * level.
   */
  readonly featureLevel?: number;
}

/** The name and type of a result column. */
export interface PlanColumn {
  readonly name: string;
  readonly type: SqlType;
  readonly bytes: number;
  readonly logical?: LogicalType | undefined;
  /**
   * For DOUBLE only: the value is computed rather than stored, so its last digits may be rounding
   * error.
   */
  readonly isComputed?: boolean;
}

export type {
  AggregateOrder,
  FillMethod,
  FillRange,
  JoinType,
  RowLimit,
  WindowFrame as Frame,
} from '@tdnode/contracts';

/** Whether a join ends with the right rows that have no match. Its rows are then in no order. */
export function keepsRightRows(type: JoinType): boolean {
  return type === 'right' || type === 'full';
}
