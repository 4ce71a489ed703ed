/**
 * Which items of a continuous query's select become columns of its table. The planner and the mnode,
 * which has no planner, must agree on that.
 */
import {
  COLUMN_NAME_MAX,
  SqlType,
  hasLength,
  traitsOf,
  typeName,
  type SqlDialect,
} from '@tdnode/common';
import { asLiterals } from '../ast/bound.ts';
import type { ColumnDefinition } from '../ast/name.ts';
import type { Expression, SelectBranch, SelectItem } from '../ast/query.ts';
import type { StreamClauses } from '../ast/table.ts';
import { someExpression } from '../ast/map-parts.ts';
import { printExpression } from '../printer/expression.ts';
import type { ColumnShape } from '../schema-growth.ts';

/** A continuous query as it was written. Only `create stream` has options. */
export interface StreamForm {
  readonly branch: SelectBranch;
  readonly options: StreamClauses | undefined;
  readonly dialect: SqlDialect;
}

type Named = readonly { readonly name: string }[];

/** The columns of a result table, or `new` if it gets those that its query needs. */
export type ResultColumns = Named | 'new';

/** Characters that TDengine 2 replaces with `_` in column names. */
const NOT_IN_NAMES = /[()*,./\\+\-% ]/g;

/**
 * Whether it is laid out like `create table … as select`: intervals of the whole source, or of each
 * table with that table's tags. Any other stream has its select list as its columns.
 */
export function isBasicStream(form: StreamForm, readsSupertable: boolean): boolean {
  const { branch, options, dialect } = form;
  if (options === undefined) return true;
  if (traitsOf(dialect).hasRecordedStreams) return false;
  if ((options.columns ?? options.tags ?? options.subtable) !== undefined) return false;
  if (branch.window?.kind !== 'interval' || branch.partitionAliases !== undefined) return false;
  const [key, second] = branch.partitionBy;
  return key === undefined || (readsSupertable && isColumn(key, 'tbname') && second === undefined);
}

/**
 * Returns the select items that a basic stream stores after the window's start. `tags` are those of
 * its source. `tbname` or a tag is stored as a column only if it has an alias, and the result table
 * has a column of that name; those that releases before 0.6.0 have created do not.
 */
export function basicResults(
  { items, partitionBy }: SelectBranch,
  tags: readonly ColumnShape[],
  columns: ResultColumns,
): SelectItem[] {
  const keys = partitionBy.length === 0 ? [] : ['tbname', ...tags.map(({ name }) => name)];
  return items.filter(({ expression, alias }) => {
    if (isColumn(expression, '_wstart')) return false;
    const key = keys.find((name) => isColumn(expression, name));
    if (key === undefined) return true;
    // Only a tag can be JSON.
    if (alias === undefined || tags.some(({ name, type }) => name === key && type === SqlType.JSON))
      return false;
    const column = plainColumnName(alias);
    if (keys.includes(column)) return false;
    return columns === 'new' || columns.some(({ name }) => name === column);
  });
}

/** TDengine 2's column for a result: `avg(current)` is stored in `avg_current_`. */
export function plainColumnName(resultName: string): string {
  return shortColumnName(resultName.toLowerCase().replace(NOT_IN_NAMES, '_'));
}

/** Cuts a name to the length that a column's may have. */
export function shortColumnName(name: string): string {
  return Buffer.from(name).subarray(0, COLUMN_NAME_MAX).toString();
}

/**
 * The results of any other stream that follow the window's start. Without a column list, an item is
 * left out if the result table has it anyway, as `tbname` or as one of these tags.
 */
export function listedResults({ branch, options }: StreamForm, tags: Named): SelectItem[] {
  const { items } = branch;
  const results = isColumn(items[0]!.expression, '_wstart') ? items.slice(1) : [...items];
  if (options?.columns !== undefined) return results;
  return results.filter(({ expression, alias }) => {
    const name = alias ?? (expression.kind === 'column' ? expression.name : undefined);
    if (name !== 'tbname' && !tags.some((tag) => tag.name === name)) return true;
    const key = branch.partitionBy[branch.partitionAliases?.indexOf(name) ?? -1];
    if (key === undefined) return !isColumn(expression, name);
    return printExpression(asLiterals(key)) !== printExpression(asLiterals(expression));
  });
}

/** The definition that declares a column or tag. */
export function definitionOfShape({ name, type, bytes }: ColumnShape): ColumnDefinition {
  return {
    kind: 'columnDefinition',
    name,
    quoted: true,
    type: typeName(type).toLowerCase(),
    length: hasLength(type) ? bytes : undefined,
    start: 0,
    end: 0,
  };
}

/** Whether the expression is the column, tag or pseudo column of this name. */
export function isColumn(expression: Expression, name: string | undefined): boolean {
  return expression.kind === 'column' && expression.name === name;
}

/** Whether one of the expressions has such a part. */
export function hasColumn(expressions: readonly Expression[], name: string): boolean {
  return expressions.some((one) => someExpression(one, (part) => isColumn(part, name)));
}
