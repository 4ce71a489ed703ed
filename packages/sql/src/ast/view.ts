/** Statements on views. */
import type { TableName } from './name.ts';
import type { SelectStatement } from './query.ts';
import type { Span } from './span.ts';
import type { Storable } from './stored.ts';

/** Any statement on a view. */
export type ViewStatement = CreateView | DropView | ShowCreateView;

/** `create [or replace] view [if not exists] name [(columns)] [sql security …] as select`. */
export interface CreateView extends Storable {
  readonly kind: 'createView';
  readonly orReplace: boolean;
  readonly ifNotExists: boolean;
  readonly table: TableName;
  readonly columns: readonly string[] | undefined;
  /** Whose rights count for its tables: its owner's or its reader's. */
  readonly security?: 'definer' | 'invoker';
  readonly select: SelectStatement;
}

/** `drop view [if exists] name`. */
export interface DropView extends Span {
  readonly kind: 'dropView';
  readonly ifExists: boolean;
  readonly table: TableName;
}

/** `show create view name`. */
export interface ShowCreateView extends Span {
  readonly kind: 'showCreateView';
  readonly table: TableName;
}
