/** Statements that rename, undo drops, back up and restore data, and redistribute it. None of them is in 2.1.2. */
import type { Literal, TableName } from './name.ts';
import type { Span } from './span.ts';

/** A database, or a table, supertable or rollup in one. */
export type DataObject =
  | { readonly what: 'database'; readonly name: string }
  | {
      readonly what: 'table' | 'stable' | 'tsma';
      readonly db: string | undefined;
      readonly name: string;
    };

/** `alter table d.t rename to u`, `alter stable …`. */
export interface RenameTable extends Span {
  readonly kind: 'renameTable';
  readonly isSupertable: boolean;
  readonly table: TableName;
  /** Without a database, it has that of `table`. */
  readonly newName: TableName;
}

/** `alter database d rename to e`. */
export interface RenameDatabase extends Span {
  readonly kind: 'renameDatabase';
  readonly name: string;
  readonly newName: string;
}

/** `undrop database d [as e]`, `undrop table d.t [as u]`, `undrop stable …`. */
export interface Undrop extends Span {
  readonly kind: 'undrop';
  readonly object: DataObject;
  readonly newName: string | undefined;
}

/** `purge database d`, `purge table d.t`, `purge stable …`; without an object, `purge dropped`. */
export interface Purge extends Span {
  readonly kind: 'purge';
  readonly object: DataObject | undefined;
}

/** `undo 17 [into [d.]t | as c]`, for a change that `show dropped` lists. */
export interface Undo extends Span {
  readonly kind: 'undo';
  /** `last` is the user's own newest change. */
  readonly id: number | 'last';
  /** A new table for the earlier rows, which then do not return to their own. */
  readonly into: Pick<TableName, 'db' | 'name'> | undefined;
  /** Another name for a dropped column or tag. */
  readonly newName: string | undefined;
}

/** `purge change 17`. */
export interface PurgeChange extends Span {
  readonly kind: 'purgeChange';
  readonly id: number;
}

/** A statement that runs as a job on the mnode leader. */
interface Job extends Span {
  /** Written with `async`: the statement returns without waiting for the job. */
  readonly isAsync: boolean;
}

/** `backup database d`; without a database, `backup cluster`. */
export interface Backup extends Job {
  readonly kind: 'backup';
  readonly db: string | undefined;
}

/** `verify backup ['id']`; without an id, the newest backup of each database. */
export interface VerifyBackup extends Job {
  readonly kind: 'verifyBackup';
  readonly backupId: string | undefined;
}

/**
 * `restore database d [as e] [from 'id'] [until 'time'] [keep n]`, `restore table …`; without an
 * object, `restore cluster`.
 */
export interface Restore extends Job {
  readonly kind: 'restore';
  readonly object:
    | DataObject
    | { readonly what: 'vgroup'; readonly vgId: number }
    | { readonly what: 'users' }
    | undefined;
  /** `db` only for a table that is restored into another database. */
  readonly newName: { readonly db: string | undefined; readonly name: string } | undefined;
  readonly backupId: string | undefined;
  readonly until: Literal | undefined;
  /** The least retention of what is restored, in days. */
  readonly keep?: number;
  /** The grants on the original also apply to what is restored. */
  readonly withGrants?: true;
}

/** `split vgroup 4`. */
export interface SplitVgroup extends Job {
  readonly kind: 'splitVgroup';
  readonly vgId: number;
}

/** `balance database d`. */
export interface BalanceDatabase extends Job {
  readonly kind: 'balanceDatabase';
  readonly name: string;
}

/** `explain balance [database d]`. */
export interface ExplainBalance extends Span {
  readonly kind: 'explainBalance';
  readonly name: string | undefined;
}

/** The statements that run as jobs. */
export type JobStatement = Backup | VerifyBackup | Restore | SplitVgroup | BalanceDatabase;

/** Any of these statements. */
export type OperationStatement =
  | TrimDatabase
  | JobStatement
  | RenameTable
  | RenameDatabase
  | Undrop
  | Undo
  | Purge
  | PurgeChange
  | ExplainBalance;

/** `trim database d`: removes expired rows without waiting for the end of their grace period. */
export interface TrimDatabase extends Span {
  readonly kind: 'trimDatabase';
  readonly name: string;
}
