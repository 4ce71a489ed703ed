/** Walking and rebuilding expressions. The select of a subquery is not a part of the expression around it. */
import { selectOfRows } from './branch.ts';
import type {
  Call,
  Expression,
  Over,
  ParameterReference,
  PivotClause,
  SelectBranch,
  Subquery,
  WindowClause,
} from './query.ts';

/** A copy of the expression with each direct child replaced by `of(child)`. */
export function mapParts(expression: Expression, of: (part: Expression) => Expression): Expression {
  switch (expression.kind) {
    case 'call':
      return mapCall(expression, of);
    case 'unary':
    case 'isNull':
    case 'cast':
    case 'inSubquery':
      return { ...expression, operand: of(expression.operand) };
    case 'binary': {
      const { kind, op, left, right, start, end } = expression;
      if (expression.escape !== undefined)
        return { ...expression, left: of(left), right: of(right) };
      return { kind, op, left: of(left), right: of(right), start, end };
    }
    case 'between': {
      const { operand, low, high } = expression;
      return { ...expression, operand: of(operand), low: of(low), high: of(high) };
    }
    case 'in':
      return {
        ...expression,
        operand: of(expression.operand),
        items: expression.items.map(of),
      };
    case 'case': {
      const { subject, branches, otherwise } = expression;
      return {
        ...expression,
        subject: subject && of(subject),
        branches: branches.map(({ when, result }) => ({ when: of(when), result: of(result) })),
        otherwise: otherwise && of(otherwise),
      };
    }
    default:
      return expression;
  }
}

/** A copy of the expression with each parameter, at any depth, replaced by `of(parameter)`. */
export function mapParameters(
  expression: Expression,
  of: (parameter: ParameterReference) => Expression,
): Expression {
  const map: Mapping = (part) => (part.kind === 'parameter' ? of(part) : mapParts(part, map));
  return map(expression);
}

function mapCall(call: Call, of: (part: Expression) => Expression): Call {
  const { args, filter, within, over } = call;
  let mapped: Call = { ...call, args: args.map(of) };
  if (filter !== undefined) mapped = { ...mapped, filter: of(filter) };
  if (within !== undefined) mapped = { ...mapped, within: mapItems(within, of) };
  return over === undefined ? mapped : { ...mapped, over: mapOver(over, of) };
}

type Mapping = (part: Expression) => Expression;

function mapItems<T extends { readonly expression: Expression }>(
  items: readonly T[],
  of: Mapping,
): T[] {
  return items.map((item) => ({ ...item, expression: of(item.expression) }));
}

function mapOver(over: Over, of: Mapping): Over {
  return { ...over, partitionBy: over.partitionBy.map(of), orderBy: mapItems(over.orderBy, of) };
}

/** A copy of a select with each expression outside its items and subqueries replaced by `of(expression)`. */
export function mapClauses(branch: SelectBranch, of: Mapping): SelectBranch {
  const { where, window, fill, having, distinctOn, range, namedWindows, qualify } = branch;
  return {
    ...branch,
    from: branch.from.map((item) => {
      const { join } = item;
      return join
        ? { ...item, join: { ...join, on: join.on && of(join.on), offsets: join.offsets.map(of) } }
        : item;
    }),
    where: where && of(where),
    window: window && mapWindow(window, of),
    fill: fill && { ...fill, values: fill.values.map(of) },
    groupBy: branch.groupBy.map(of),
    partitionBy: branch.partitionBy.map(of),
    having: having && of(having),
    orderBy: mapItems(branch.orderBy, of),
    ...(distinctOn && { distinctOn: distinctOn.map(of) }),
    ...(range && { range: range.map(of) }),
    ...(namedWindows && {
      namedWindows: namedWindows.map(({ name, over }) => ({ name, over: mapOver(over, of) })),
    }),
    ...(qualify && { qualify: of(qualify) }),
    ...(branch.pivot && { pivot: mapPivot(branch.pivot, of) }),
  };
}

function mapPivot({ aggregates, lists, keys }: PivotClause, of: Mapping): PivotClause {
  return {
    aggregates: mapItems(aggregates, of),
    lists: lists.map(({ subject, values, query }) => ({
      subject: of(subject),
      values: mapItems(values, of),
      ...(query && { query: mapQuery(query, of) }),
    })),
    keys: mapItems(keys, of),
  };
}

/** A mapping may replace a subquery by its value. */
function mapQuery(query: Subquery, of: Mapping): Subquery {
  const mapped = of(query);
  if (mapped.kind === 'subquery') return mapped;
  return { ...query, select: selectOfRows(['value'], [[mapped]], query) };
}

function mapWindow(window: WindowClause, of: Mapping): WindowClause {
  if (window.kind === 'state') return { ...window, state: of(window.state) };
  return window.kind === 'event'
    ? { ...window, opens: of(window.opens), closes: of(window.closes) }
    : window;
}

const NONE: readonly Expression[] = [];

/** The direct children of an expression. */
export function partsOf(expression: Expression): readonly Expression[] {
  switch (expression.kind) {
    case 'call': {
      const { args, filter, within, over } = expression;
      if ((filter ?? within ?? over) === undefined) return args;
      const keys = within?.map((item) => item.expression) ?? NONE;
      return [...args, filter, ...keys, ...partsOfOver(over)].filter(isWritten);
    }
    case 'unary':
    case 'isNull':
    case 'cast':
    case 'inSubquery':
      return [expression.operand];
    case 'binary':
      return [expression.left, expression.right];
    case 'between':
      return [expression.operand, expression.low, expression.high];
    case 'in':
      return [expression.operand, ...expression.items];
    case 'case': {
      const { subject, branches, otherwise } = expression;
      const parts = branches.flatMap(({ when, result }) => [when, result]);
      return [subject, ...parts, otherwise].filter(isWritten);
    }
    default:
      return NONE;
  }
}

/** Whether the expression or a part of it passes the test. */
export function someExpression(
  expression: Expression,
  test: (part: Expression) => boolean,
): boolean {
  if (test(expression)) return true;
  const parts = partsOf(expression);
  for (let i = 0; i < parts.length; i++) if (someExpression(parts[i]!, test)) return true;
  return false;
}

/** The operands of a chain of `and`; none without a condition. */
export function conjunctsOf(condition: Expression | undefined): Expression[] {
  if (condition?.kind !== 'binary' || condition.op !== 'and') return condition ? [condition] : [];
  return [...conjunctsOf(condition.left), ...conjunctsOf(condition.right)];
}

/** The expressions in all clauses of a select, without those of its subqueries. */
export function expressionsOf(branch: SelectBranch): Expression[] {
  const { items, from, where, groupBy, partitionBy, having, qualify, orderBy } = branch;
  const found = items.map(({ expression }) => expression);
  const add = (expression: Expression | undefined): void => {
    if (expression !== undefined) found.push(expression);
  };
  for (const { join } of from) add(join?.on);
  for (const { expression } of orderBy) add(expression);
  for (const { over } of branch.namedWindows ?? []) partsOfOver(over).forEach(add);
  [where, having, qualify].forEach(add);
  for (const list of [groupBy, partitionBy, branch.distinctOn, branch.range]) list?.forEach(add);
  partsOfWindow(branch.window).forEach(add);
  if (branch.pivot !== undefined) partsOfPivot(branch.pivot).forEach(add);
  return found;
}

function partsOfPivot({ aggregates, lists, keys }: PivotClause): (Expression | undefined)[] {
  const items = [...aggregates, ...keys, ...lists.flatMap(({ values }) => values)];
  return [
    ...items.map(({ expression }) => expression),
    ...lists.flatMap(({ subject, query }) => [subject, query]),
  ];
}

function partsOfOver(over: Over | undefined): readonly Expression[] {
  if (over === undefined) return NONE;
  return [...over.partitionBy, ...over.orderBy.map(({ expression }) => expression)];
}

function partsOfWindow(window: WindowClause | undefined): readonly Expression[] {
  if (window?.kind === 'session') return [window.column];
  if (window?.kind === 'state') return [window.state];
  return window?.kind === 'event' ? [window.opens, window.closes] : NONE;
}

function isWritten(part: Expression | undefined): part is Expression {
  return part !== undefined;
}
