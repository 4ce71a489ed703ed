/** Statements that define tables: create, drop, alter, describe. */
import type { ColumnDefinition, ColumnHints, Literal, TableName } from './name.ts';
import type { SelectStatement } from './query.ts';
import type { Span } from './span.ts';
import type { Storable } from './stored.ts';

/** The options after a table's definition. */
export interface TableOptions {
  /** A supertable's retention in days. Default: that of the database. */
  readonly keep?: number;
  /** The days after which an idle table is dropped; 0 for never. */
  readonly ttl?: number;
  /** Whether only a user's own `alter` may change a supertable's columns and tags. */
  readonly schemaLock?: boolean;
  /** An empty comment is no comment. */
  readonly comment?: string;
  /** The columns for which TDengine 3 would keep block statistics. Only a hint. */
  readonly sma?: readonly string[];
}

/** `create stable s (…) tags (…)`, also spelt `create table`. */
export interface CreateSupertable extends Span, TableOptions {
  readonly kind: 'createStable';
  readonly ifNotExists: boolean;
  readonly table: TableName;
  readonly columns: readonly ColumnDefinition[];
  readonly tags: readonly ColumnDefinition[];
}

/** `create table t (…)`: a table without a supertable. */
export interface CreateTable extends Span, TableOptions {
  readonly kind: 'createTable';
  readonly ifNotExists: boolean;
  readonly table: TableName;
  readonly columns: readonly ColumnDefinition[];
}

/** `create table c1 using s tags (…) c2 using …`: one entry or many. */
export interface CreateChildTables extends Span {
  readonly kind: 'createChildTables';
  readonly entries: readonly ChildTableEntry[];
}

/** One `[if not exists] [db.]c using [db.]s [(tag names)] tags (values)`. */
export interface ChildTableEntry extends Span, TableOptions {
  readonly ifNotExists: boolean;
  readonly table: TableName;
  readonly stable: TableName;
  /** Undefined: values for all tags in order. */
  readonly tagNames: readonly string[] | undefined;
  readonly tagValues: readonly Literal[];
}

/** `create table t [(columns) [tags (…)]] as select …`: a continuous query that writes into `t`. */
export interface CreateStream extends Storable {
  readonly kind: 'createStream';
  readonly ifNotExists: boolean;
  readonly table: TableName;
  /** Undefined: named and typed after the results of the select. */
  readonly columns: readonly ColumnDefinition[] | undefined;
  /**
   * The tags of a target supertable, which has a child table per partition. Undefined: derived from
   * the select.
   */
  readonly tags: readonly ColumnDefinition[] | undefined;
  readonly select: SelectStatement;
  /** Present for `create stream name … into t`; `ifNotExists` then refers to the stream's name. */
  readonly options?: StreamClauses;
}

/** The name and options of `create stream`. */
export interface StreamClauses {
  readonly name: string;
  readonly fillsHistory: boolean;
  readonly watermarkMs?: number;
  /**
   * How long the result of an open window may be outdated: 0 for `at_once`. If omitted, open
   * windows have no results.
   */
  readonly maxDelayMs?: number;
  /** The columns of the target that take the results, in their order. */
  readonly columns?: readonly string[];
  /** The tags of the target that take the partition keys of these names. */
  readonly tags?: readonly string[];
  /** The text of the expression that names a partition's child table. */
  readonly subtable?: string;
}

/** `drop table`, `drop stable`. */
export interface DropTable extends Span {
  readonly kind: 'dropTable';
  /** Written `drop stable`. */
  readonly isSupertable: boolean;
  /** `drop stable` has one. */
  readonly entries: readonly DropEntry[];
}

/** One `[if exists] [db.]t`. */
export interface DropEntry {
  readonly ifExists: boolean;
  readonly table: TableName;
}

/** `alter table`, `alter stable`: one action. */
export interface AlterTable extends Span {
  readonly kind: 'alterTable';
  /** Written `alter stable`. */
  readonly isSupertable: boolean;
  readonly table: TableName;
  readonly action: AlterTableAction;
}

/** What `alter table` does. */
export type AlterTableAction =
  | AddColumn
  | DropColumn
  | ModifyColumn
  | AddTag
  | DropTag
  | ModifyTag
  | RenameColumn
  | RenameTag
  | SetTag
  | HintColumn
  | SetOptions;

/** `add column a int[, …]`. Several columns parse, and are rejected later. */
export interface AddColumn extends Span {
  readonly kind: 'addColumn';
  readonly columns: readonly ColumnDefinition[];
}

/** `drop column name`. */
export interface DropColumn extends Span {
  readonly kind: 'dropColumn';
  readonly name: string;
}

/** `modify column b binary(20)`. */
export interface ModifyColumn extends Span {
  readonly kind: 'modifyColumn';
  readonly columns: readonly ColumnDefinition[];
}

/** `add tag …`. */
export interface AddTag extends Span {
  readonly kind: 'addTag';
  readonly columns: readonly ColumnDefinition[];
}

/** `drop tag name`. */
export interface DropTag extends Span {
  readonly kind: 'dropTag';
  readonly name: string;
}

/** `modify tag …`: widens a string tag. */
export interface ModifyTag extends Span {
  readonly kind: 'modifyTag';
  readonly columns: readonly ColumnDefinition[];
}

/** `rename column old [to] new`. */
export interface RenameColumn extends Span {
  readonly kind: 'renameColumn';
  readonly name: string;
  readonly newName: string;
  /** The new name is written in backquotes, so it need not be an identifier. */
  readonly quoted: boolean;
}

/** `rename tag old [to] new`, `change tag old new`. */
export interface RenameTag extends Span {
  readonly kind: 'renameTag';
  readonly name: string;
  readonly newName: string;
  /** The new name is written in backquotes, so it need not be an identifier. */
  readonly quoted: boolean;
}

/** `set tag name = value[, name = value …]`, applied atomically. */
export interface SetTag extends Span {
  readonly kind: 'setTag';
  readonly values: readonly TagAssignment[];
}

/** `name = value`. */
export interface TagAssignment extends Span {
  readonly name: string;
  readonly value: Literal;
}

/** `modify column c encode '…' compress '…' level '…'`: at least one of the three. */
export interface HintColumn extends Span {
  readonly kind: 'hintColumn';
  readonly name: string;
  readonly hints: ColumnHints;
}

/** `keep 30`, `comment '…'`, `ttl 7`. */
export interface SetOptions extends Span, TableOptions {
  readonly kind: 'setOptions';
}

/** `show tags from t`, and `show table tags [items] from t`, which has a row per child table. */
export interface ShowTags extends Span {
  readonly kind: 'showTags';
  readonly table: TableName;
  /** Undefined for `show tags`; empty for `tbname` and all tags. */
  readonly items:
    | readonly { readonly name: string; readonly alias: string | undefined }[]
    | undefined;
}

/** `describe [db.]t`. */
export interface Describe extends Span {
  readonly kind: 'describe';
  readonly table: TableName;
}
