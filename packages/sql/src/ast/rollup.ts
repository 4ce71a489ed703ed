/** Statements on rollups, which SQL calls `tsma`. */
import type { TableName } from './name.ts';
import type { DurationLiteral } from './query.ts';
import type { Span } from './span.ts';
import type { Storable } from './stored.ts';

/** Any statement on a rollup. */
export type RollupStatement = CreateRollup | AlterRollup | DropRollup | ShowCreateRollup;

/** `avg(v)`. The column of `count(*)` is undefined. */
export interface RollupFunction {
  readonly name: string;
  readonly column: string | undefined;
  /** Ms since 1970. Windows that begin earlier lack this function. Only dumps need this. */
  readonly from?: number;
}

/** `create [recursive] tsma [if not exists] name on table [function(…)] interval(…) [keep days]`. */
export interface CreateRollup extends Storable {
  readonly kind: 'createRollup';
  readonly ifNotExists: boolean;
  readonly name: string;
  /** The source, or the base of a recursive rollup. */
  readonly on: TableName;
  /** Undefined for a recursive rollup, which has those of its base. */
  readonly functions: readonly RollupFunction[] | undefined;
  readonly interval: Pick<DurationLiteral, 'amount' | 'unit'>;
  readonly keep: number | undefined;
  /** Ms since 1970. Windows that begin earlier are never computed; taosdump restores their states. */
  readonly since: number | undefined;
  /** Ms since 1970. It has no states of earlier rows. Only dumps need this. */
  readonly from?: number;
}

/** `alter tsma name keep days` or `alter tsma name add function(…)`. */
export interface AlterRollup extends Span {
  readonly kind: 'alterRollup';
  readonly rollup: TableName;
  readonly change:
    | { readonly kind: 'keep'; readonly days: number }
    | { readonly kind: 'addFunctions'; readonly functions: readonly RollupFunction[] };
}

/** `drop tsma [if exists] name`. */
export interface DropRollup extends Span {
  readonly kind: 'dropRollup';
  readonly ifExists: boolean;
  readonly rollup: TableName;
}

/** `show create tsma name`. */
export interface ShowCreateRollup extends Span {
  readonly kind: 'showCreateRollup';
  readonly rollup: TableName;
}
