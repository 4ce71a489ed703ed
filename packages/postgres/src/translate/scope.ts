/** What the parts of the translation share. */
import type { Precision } from '@tdnode/common';
import type { ColumnReference, Expression, ParameterTypes } from '@tdnode/sql';
import type { CatalogEntry } from '@tdnode/coordinator';

/** The session that a statement is translated for. */
export interface TranslationSession {
  readonly pid: number;
  readonly database: string | undefined;
  /** The database that the schema `public` stands for. */
  readonly publicSchema: string | undefined;
  /** Tables of the current database that hide those of the catalog. */
  readonly ownTables?: readonly string[];
  readonly settings: () => ReadonlyMap<string, string>;
  /** Of a select without a table. Default: microseconds, as all of PostgreSQL's times have. */
  readonly precision?: Precision | undefined;
  /** Set if the statement is only described, so that its parameters have no values. */
  readonly parameterTypes?: ParameterTypes | undefined;
}

/** The translated items of an array, or null. No table stores arrays, so they are known before planning. */
export type ArrayValue = readonly Expression[] | null;

/** An item of a `from` clause, with those of its columns whose value is a known array or NULL. */
export interface Member {
  readonly alias: string | undefined;
  /** Undefined unless it is a table of the catalog. */
  readonly catalogColumns: CatalogEntry['columns'] | undefined;
  readonly arrays: ReadonlyMap<string, ArrayValue>;
}

/** The place of an expression in its statement. */
export interface Scope {
  readonly session: TranslationSession;
  /** Those of inner selects come last. */
  readonly members: readonly Member[];
  /** The scope after one more item of a `from` clause. */
  within(member: Member): Scope;
  translate(expression: Expression): Expression;
  /** Translates an expression in PostgreSQL's syntax, in which `_1`, `_2`, … stand for translated arguments. */
  expand(template: string, args: readonly Expression[]): Expression;
  /** Counts one more use of translated expressions towards the size limit. */
  charge(expressions: readonly Expression[]): void;
}

/** The array in a column; undefined if it is not known to hold one. */
export function arrayInColumn(
  { table, name }: ColumnReference,
  { members }: Scope,
): ArrayValue | undefined {
  const member = members.findLast(({ alias, arrays }) =>
    table === undefined ? arrays.has(name) : alias === table,
  );
  return member?.arrays.get(name);
}
