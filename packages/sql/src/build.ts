/**
 * Builds the trees of the statements that a server runs by itself. Names and values go in as they
 * are, so nothing is quoted, and no dialect reads them. A node is the one that the parser would make.
 *
 *     build.select([build.call('max', build.column('v'))], build.table(name), { where })
 */
import { NO_CLAUSES } from './ast/branch.ts';
import type { Delete } from './ast/correction.ts';
import { balanced } from './ast/junction.ts';
import type { TableName } from './ast/name.ts';
import type * as ast from './ast/query.ts';
import type { Expression } from './ast/query.ts';
import { printExpression } from './printer/expression.ts';

type Name = Pick<TableName, 'db' | 'name'>;

/** The clauses of a select besides its items and sources. */
export type Clauses = Partial<Omit<ast.SelectBranch, 'items' | 'from' | 'start' | 'end'>>;

/** A built node is in no text. */
const NO_SPAN = { start: 0, end: 0 } as const;

/** `*` */
export const STAR: Expression = { kind: 'star', table: undefined, ...NO_SPAN };
/** `null` */
export const NULL: Expression = { kind: 'null', ...NO_SPAN };
/** `now` */
export const NOW: Expression = { kind: 'now', ...NO_SPAN };
/** `tbname` */
export const TBNAME: Expression = column('tbname');
/** `count(*)` */
export const COUNT_ALL: Expression = call('count', STAR);

/** `name`, or `qualifier.name`. */
export function column(name: string, qualifier?: string): Expression {
  return { kind: 'column', table: qualifier, name, ...NO_SPAN };
}

/** A reference to each of these columns or tags. */
export function columns(list: readonly { readonly name: string }[]): Expression[] {
  return list.map(({ name }) => column(name));
}

/** `true` or `false`. */
export function bool(value: boolean): Expression {
  return { kind: 'bool', value, ...NO_SPAN };
}

/** A string literal. */
export function string(value: string): Expression {
  return { kind: 'string', value, ...NO_SPAN };
}

/** An integer, such as a time in ticks. */
export function integer(value: number | bigint): Expression {
  if (value < 0) return negative(integer(-value));
  return { kind: 'number', form: 'integer', text: String(BigInt(value)), ...NO_SPAN };
}

/** A duration such as `10s`. */
export function duration(amount: number, unit: ast.DurationUnit): Expression {
  return amount < 0
    ? negative(duration(-amount, unit))
    : { kind: 'duration', amount, unit, ...NO_SPAN };
}

function negative(operand: Expression): Expression {
  return { kind: 'unary', op: '-', operand, ...NO_SPAN };
}

/** `name(args)` */
export function call(name: string, ...args: readonly Expression[]): Expression {
  return { kind: 'call', name, args, ...NO_SPAN };
}

/** `cast(operand as type(length))` */
export function cast(operand: Expression, type: string, length?: number): Expression {
  return { kind: 'cast', operand, type, length, ...NO_SPAN };
}

/** `case when … then … else otherwise end` */
export function cases(branches: readonly ast.CaseBranch[], otherwise?: Expression): Expression {
  return { kind: 'case', subject: undefined, branches, otherwise, ...NO_SPAN };
}

/** `left op right` */
export function binary(left: Expression, op: ast.BinaryOperator, right: Expression): Expression {
  return { kind: 'binary', op, left, right, ...NO_SPAN };
}

/** `name = 'value'` */
export function hasText(name: string, value: string): Expression {
  return binary(column(name), '=', string(value));
}

/** `operand between low and high`, of integers. */
export function between(
  operand: Expression,
  low: number | bigint,
  high: number | bigint,
): Expression {
  return { kind: 'between', operand, low: integer(low), high: integer(high), ...NO_SPAN };
}

/** `operand in (items)` */
export function inList(operand: Expression, items: readonly Expression[]): Expression {
  return { kind: 'in', operand, items, ...NO_SPAN };
}

/** `tbname in (names)`, which finds the tables of exactly these names in every dialect. */
export function inTables(names: readonly string[]): Expression {
  const exact = { kind: 'string', isValue: true, isExactName: true, ...NO_SPAN } as const;
  const items = names.map((value) => ({ ...exact, value }));
  return inList(TBNAME, items);
}

/** `operand is null` */
export function isNull(operand: Expression): Expression {
  return { kind: 'isNull', operand, negated: false, ...NO_SPAN };
}

/** Joins the conditions with `and`. Without any, it is `true`. */
export function allOf(conditions: readonly Expression[]): Expression {
  return conditions.length === 0 ? bool(true) : balanced('and', conditions);
}

/** `expression as alias` in a select list. */
export function item(expression: Expression, alias?: string): ast.SelectItem {
  const text = expression.kind === 'string' ? expression.value : printExpression(expression);
  return { expression, alias, text, ...NO_SPAN };
}

/** A key of `order by`. */
export function order(expression: Expression, direction: 'asc' | 'desc'): ast.OrderItem {
  return { expression, descending: direction === 'desc', ...NO_SPAN };
}

/** `limit … offset …` */
export function limit(rows: number, offset = 0): ast.LimitClause {
  return { limit: rows, offset, ...NO_SPAN };
}

/** A table in a `from` clause. */
export function table({ db, name }: Name): ast.FromTable {
  return { kind: 'table', db, name, alias: undefined, ...NO_SPAN };
}

/** `(query) alias` in a `from` clause. */
export function subquery(query: ast.SelectStatement, alias: string): ast.FromSelect {
  return { kind: 'subquery', select: query, alias, ...NO_SPAN };
}

/** The sources of a left join. */
export function leftJoin(left: ast.FromItem, right: ast.FromItem, on: Expression): ast.FromItem[] {
  const join = {
    side: 'left',
    mode: undefined,
    on,
    using: [],
    offsets: [],
    limit: undefined,
  } as const;
  return [left, { ...right, join }];
}

/** A select of one branch. An expression is an item without an alias. */
export function select(
  items: readonly (Expression | ast.SelectItem)[],
  from: ast.FromItem | readonly ast.FromItem[],
  clauses: Clauses = {},
): ast.SelectStatement {
  const branch: ast.SelectBranch = {
    distinct: false,
    items: items.map((one) => ('kind' in one ? item(one) : one)),
    ...NO_SPAN,
    ...NO_CLAUSES,
    from: 'kind' in from ? [from] : from,
    ...clauses,
  };
  return { kind: 'select', branches: [branch], ...NO_SPAN };
}

/** `select * from name where …` */
export function selectAll(name: Name, where?: Expression): ast.SelectStatement {
  return select([STAR], table(name), { where });
}

/** `delete from name where …` */
export function deleteFrom({ db, name }: Name, where: Expression): Delete {
  return { kind: 'delete', table: { kind: 'tableName', db, name, ...NO_SPAN }, where, ...NO_SPAN };
}
