/** `create alert` and `drop alert`. */
import type { TableName } from './name.ts';
import type { DurationLiteral, Expression, SelectStatement } from './query.ts';
import type { Span } from './span.ts';
import type { Storable } from './stored.ts';

/** One entry of `labels (…)` or `annotations (…)`. The name keeps its case. */
export interface AlertPair {
  readonly name: string;
  readonly value: string;
}

/** `no data from t [where …] for 5m`. */
export interface NoDataSource {
  readonly what: 'noData';
  readonly table: TableName;
  /** The span is all that follows `where`, enclosing parentheses included. */
  readonly where: (Span & { readonly condition: Expression }) | undefined;
  /** A table whose newest row is older than this has no data. */
  readonly silence: DurationLiteral;
}

/** The source of a rule's active series. */
export type AlertSource =
  | { readonly what: 'select'; readonly select: SelectStatement }
  | NoDataSource;

/** `create alert [if not exists] a every 10s [for 1m] [labels (…)] [annotations (…)] [notify …] as …`. */
export interface CreateAlert extends Storable {
  readonly kind: 'createAlert';
  readonly ifNotExists: boolean;
  readonly name: string;
  readonly every: DurationLiteral;
  /** How long a series is pending before it fires. */
  readonly pendingFor: DurationLiteral | undefined;
  readonly labels: readonly AlertPair[];
  readonly annotations: readonly AlertPair[];
  /** Empty: all targets. */
  readonly targets: readonly string[];
  readonly source: AlertSource;
}

/** `drop alert [if exists] a`. */
export interface DropAlert extends Span {
  readonly kind: 'dropAlert';
  readonly ifExists: boolean;
  readonly name: string;
}

/** `{pause | resume} alert a`. */
export interface AlterAlert extends Span {
  readonly kind: 'alterAlert';
  readonly name: string;
  readonly isPaused: boolean;
}

/** A statement that changes the alert rules. */
export type AlertStatement = CreateAlert | AlterAlert | DropAlert;
