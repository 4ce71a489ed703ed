/**
 * Restates a pivot as a select with a filtered aggregate for each value:
 *
 *     m pivot (avg(v) for point in ('temp', 'rpm') group by device)
 *
 *     select device, avg(v) filter (where point = 'temp') as temp,
 *                    avg(v) filter (where point = 'rpm') as rpm from m group by device
 */
import { countWork, invalidOperation, isTextType } from '@tdnode/common';
import { asLiterals, mapParts, printExpression, someExpression } from '@tdnode/sql';
import type { Expression, PivotClause, PivotItem, PivotList } from '@tdnode/sql';
import type { SelectBranch, SelectItem, Subquery } from '@tdnode/sql';
import type { Constant } from '../logical/expr.ts';
import { literalText } from '../scalar/literals.ts';
import { spellingOf } from './comparison.ts';
import { plainSite, type BindContext } from './context.ts';
import { bindExpression } from './expression.ts';
import { pivotNames, type ColumnName } from './pivot-names.ts';
import type { Scope, ScopeColumn } from './scope.ts';
import { both, definitionOf, hasAggregate, mentionsColumns, nullTest } from './syntax.ts';

/** This is the greatest number of items in any select. */
export const MAX_PIVOT_COLUMNS = 4096;
/** The work of copying a syntax node; see `countWork`. */
const NODE_UNITS = 50;
const INVALID = 'invalid pivot';

/** The rows of one value, or of one combination of values, and the name of each value. */
interface Heading {
  readonly names: readonly string[];
  readonly condition: Expression;
}

/** Restates a pivot as a plain select. `scope` is that of the pivot's source. Throws TaosError. */
export function selectOfPivot(
  branch: SelectBranch,
  pivot: PivotClause,
  scope: Scope,
  context: BindContext,
): SelectBranch {
  const { aggregates } = pivot;
  aggregates.forEach(checkAggregate);
  const keys = pivot.keys.length > 0 ? pivot.keys : otherColumns(pivot, scope);
  if (keys.some(({ expression }) => !mentionsColumns(expression)))
    throw invalidOperation(
      INVALID,
      'its group by takes columns and expressions of them, not positions',
    );
  const lists = pivot.lists.map((list) => headingsOf(list, scope, context));
  const count =
    keys.length + lists.reduce((product, list) => product * list.length, aggregates.length);
  if (count === 0 || count > MAX_PIVOT_COLUMNS)
    throw invalidOperation(
      INVALID,
      `it would have ${count} columns, and may have 1 to ${MAX_PIVOT_COLUMNS}`,
    );

  const headings = count === keys.length ? [] : lists.reduce(combined);
  const names = pivotNames({
    keys: keys.map(
      ({ expression, alias }) => alias ?? scope.find(expression)?.name ?? textOf(expression),
    ),
    headings: headings.map((heading) => heading.names),
    aggregates: aggregateNames(pivot),
  });
  for (const { name, cutAtEnd } of names) if (cutAtEnd !== undefined) context.cutNames.add(name);
  const groupBy = keys.map(({ expression }) => expression);
  const cells = headings.flatMap(({ condition }) =>
    aggregates.map(({ expression }) => withCondition(expression, condition)),
  );
  const items = [...groupBy, ...cells].map((expression, at): SelectItem => {
    const { name } = names[at]!;
    const { start, end } = expression;
    return { expression, alias: name, text: name, start, end };
  });
  return { ...branch, items, groupBy };
}

/** The names of a pivot's columns, from its text alone. They lack keys that it does not list. */
export function writtenPivotNames(pivot: PivotClause): ColumnName[] {
  const count = pivot.lists.reduce((product, { values }) => product * values.length, 1);
  // Such a pivot cannot run.
  if (count === 0 || count * pivot.aggregates.length > MAX_PIVOT_COLUMNS) return [];
  const headings = pivot.lists.reduce(
    (firsts: string[][], { values }) =>
      firsts.flatMap((first) => values.map((value) => [...first, headingName(value)])),
    [[]],
  );
  const keys = pivot.keys.map(
    ({ expression, alias }) =>
      alias ?? (expression.kind === 'column' ? expression.name : textOf(expression)),
  );
  return pivotNames({ keys, headings, aggregates: aggregateNames(pivot) });
}

function aggregateNames({ aggregates }: PivotClause): (string | undefined)[] {
  return aggregates.map(({ expression, alias }) =>
    aggregates.length === 1 ? alias : (alias ?? textOf(expression)),
  );
}

function headingName({ expression, alias }: PivotItem): string {
  return (alias ?? nameOfValue(expression)) || "''";
}

function textOf(expression: Expression): string {
  return printExpression(asLiterals(expression));
}

function checkAggregate({ expression }: PivotItem): void {
  if (!hasAggregate(expression))
    throw invalidOperation(
      INVALID,
      `${textOf(expression)} is no aggregate: use one such as avg or last`,
    );
}

/** Adds a condition to the filter of each aggregate in an expression. */
function withCondition(part: Expression, condition: Expression): Expression {
  countWork(NODE_UNITS);
  if (part.kind === 'column')
    throw invalidOperation(INVALID, `${part.name} must be within an aggregate`, part.start);
  if (part.kind === 'call' && part.name === 'cols' && part.args.length > 0)
    return { ...part, args: part.args.with(0, withCondition(part.args[0]!, condition)) };
  const family = definitionOf(part)?.family;
  if (part.kind !== 'call' || family === undefined)
    return mapParts(part, (inner) => withCondition(inner, condition));
  if (family !== 'aggregate' && family !== 'last_row')
    throw invalidOperation(
      INVALID,
      `${part.name} returns several rows: use it in a subquery, and pivot that`,
    );
  return { ...part, filter: part.filter === undefined ? condition : both(condition, part.filter) };
}

/** Without `group by`, the keys are the columns that the pivot does not mention. */
function otherColumns({ aggregates, lists }: PivotClause, scope: Scope): PivotItem[] {
  const used = new Set<ScopeColumn | undefined>();
  const written = [
    ...aggregates.map(({ expression }) => expression),
    ...lists.map(({ subject }) => subject),
  ];
  for (const expression of written)
    someExpression(expression, (part) => {
      used.add(scope.find(part));
      return false;
    });
  const columns = scope.star(undefined)!.filter((column) => !used.has(column));
  return columns.map((column) => ({
    expression: scope.pin(column, written[0]!),
    alias: undefined,
  }));
}

function headingsOf(
  { subject, values, query }: PivotList,
  scope: Scope,
  context: BindContext,
): Heading[] {
  return (query === undefined ? values : valuesOf(query, scope, context)).map((item) => {
    const value = item.expression;
    const { start, end } = value;
    if (query === undefined) checkValue(item);
    const condition: Expression =
      value.kind === 'null'
        ? nullTest(subject, false)
        : { kind: 'binary', op: '=', left: subject, right: value, start, end };
    return { names: [headingName(item)], condition };
  });
}

function checkValue({ expression, alias }: PivotItem): void {
  if (mentionsColumns(expression) || someExpression(expression, (part) => 'select' in part))
    throw invalidOperation(
      INVALID,
      `${textOf(expression)} is no constant: write a string in single quotes`,
      expression.start,
    );
  if (alias === undefined && someExpression(expression, ({ kind }) => kind === 'parameter'))
    throw invalidOperation(
      INVALID,
      'a parameter cannot name a column: give it an alias, as in ($1 as a)',
    );
}

function nameOfValue(value: Expression): string {
  if (value.kind === 'cast') return nameOfValue(value.operand);
  if (value.kind === 'string') return value.value;
  return value.kind === 'null' ? 'NULL' : (spellingOf(value) ?? textOf(value));
}

/** The results of `in (select …)`, which has run before binding. */
function valuesOf(query: Subquery, scope: Scope, context: BindContext): PivotItem[] {
  const result = context.subqueryValues?.resultOf(query.select);
  if (result === undefined)
    throw invalidOperation(
      INVALID,
      'the columns of a stored or prepared statement must be known: list the values instead of in (select ...)',
    );
  const site = plainSite(context, scope, INVALID);
  const { start, end } = query;
  return result.values.map((value) => {
    const expr = context.exprs.constant(value, result.type);
    const operand = scope.pin({ name: 'value', expr, role: 'column' }, query);
    const asText: Expression = {
      kind: 'cast',
      operand,
      type: 'text',
      length: undefined,
      start,
      end,
    };
    const text = isTextType(expr.type) ? expr : bindExpression(asText, site);
    return { expression: operand, alias: literalText((text as Constant).value ?? value!) };
  });
}

function combined(firsts: readonly Heading[], seconds: readonly Heading[]): Heading[] {
  return firsts.flatMap((first) =>
    seconds.map((second) => ({
      names: [...first.names, ...second.names],
      condition: both(first.condition, second.condition),
    })),
  );
}
