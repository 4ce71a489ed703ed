/** A whole query: its selects, and the set operations between them. */
import { SqlType, invalidOperation, timeZone } from '@tdnode/common';
import type { SelectBranch, SelectStatement, SetOperator } from '@tdnode/sql';
import { Exprs, newField } from '../logical/expr.ts';
import type { Expr } from '../logical/expr.ts';
import { aggregated, limited, sorted, type LogicalNode } from '../logical/nodes.ts';
import type { PlanEnvironment } from '../types/metadata.ts';
import type { ValueType } from '../scalar/scalar-function.ts';
import {
  areMixedIntegers,
  BIGINT,
  commonType,
  isNullLiteral,
  UBIGINT,
} from '../scalar/value-types.ts';
import { plainSite } from './context.ts';
import type { BindContext, BoundQuery, Dialect } from './context.ts';
import { unified } from './conversions.ts';
import { countSelect } from './copy-query.ts';
import type { Demand } from './demand.ts';
import { rowLimitOf } from './explicit-select.ts';
import { withDoublesOf, withExactColumns } from './exact-integers.ts';
import { bindExpression } from './expression.ts';
import { resultMember } from './from.ts';
import { PlanReuse } from './plan-reuse.ts';
import { Scope } from './scope.ts';
import { bindSelect } from './select.ts';
import { SourceQueries } from './source-queries.ts';
import type { SubqueryValues } from './subquery-values.ts';
import { ordinalOf } from './syntax.ts';
import { sortKeysOf } from './sort-keys.ts';
import { withEqualIntervals } from './equal-intervals.ts';

type Arrangement = Pick<SelectBranch, 'orderBy' | 'limit'>;

type Dialects = Readonly<Record<PlanEnvironment['dialect'], Dialect>>;

const UNION_ALL: SetOperator = { name: 'union', all: true };

function counted(query: BoundQuery): BoundQuery {
  countSelect(query.columns.length);
  return query;
}

/** The context for binding one statement. */
export function bindContext(
  environment: PlanEnvironment,
  dialects: Dialects,
  reuse = new PlanReuse(),
  subqueryValues?: SubqueryValues,
): BindContext {
  const dialect = dialects[environment.dialect];
  const corrections = environment.isCorrection === true ? dialect.inCorrections : undefined;
  const enclosing: Scope[] = [];
  const context: BindContext = {
    environment,
    exprs: new Exprs(environment.precision, environment.timeZone.name, environment.featureLevel),
    dialect: corrections?.rows ?? dialect,
    reuse,
    subqueryValues,
    sources: new SourceQueries(environment),
    cutNames: new Set(),
    enclosing,
    bindQuery(select, outer, ofStars) {
      if (outer !== undefined) enclosing.push(outer);
      try {
        return inContextOf(select, context, dialects, (own) =>
          finished(bindInSteps(select, own, outer, ofStars)),
        );
      } finally {
        if (outer !== undefined) enclosing.pop();
      }
    },
  };
  if (corrections === undefined) return context;
  return { ...context, ofResults: { ...context, dialect: corrections.values } };
}

/** A select that is part of a view has the view's dialect and time zone. */
function inContextOf(
  select: SelectStatement,
  context: BindContext,
  dialects: Dialects,
  bind: (context: BindContext) => BoundQuery,
): BoundQuery {
  if (select.view === undefined) return bind(context);
  const { dialect, timezone, isStored } = select.view;
  const environment = { ...context.environment, dialect, isStored, timeZone: timeZone(timezone) };
  const own = { ...context, environment, dialect: dialects[dialect] };
  return context.exprs.inZone(environment.timeZone.name, () => bind(own));
}

function finished(steps: Generator<unknown, BoundQuery>): BoundQuery {
  for (;;) {
    const { done, value } = steps.next();
    if (done === true) return value;
  }
}

/** Binds a query, one select per step. */
export function* bindInSteps(
  select: SelectStatement,
  context: BindContext,
  outer?: Scope,
  ofStars?: Demand,
): Generator<readonly never[], BoundQuery> {
  const { branches, operators, tail } = select;
  const last = branches.at(-1)!;
  if (branches.length === 1 && tail === undefined)
    return counted(bindSelect(last, context, outer, ofStars));
  const isLastOwn =
    tail !== undefined ||
    last.enclosed === true ||
    (operators === undefined && context.dialect.arrangesLastBranch);
  const queries: BoundQuery[] = [];
  for (const branch of branches) {
    const query = bindSelect(
      branch === last && !isLastOwn ? { ...last, orderBy: [], limit: undefined } : branch,
      context,
      undefined,
      ofStars,
    );
    queries.push(counted(query));
    yield [];
  }
  const arrangement = isLastOwn ? tail : last;
  const between = operators ?? branches.slice(1).map(() => UNION_ALL);
  const onlyAppends = between.every(({ name, all }) => name === 'union' && all);
  if (onlyAppends && arrangement === undefined) return combined(queries, between, context);
  // Rows are compared or sorted, which needs all digits of their integers.
  const whole = combined(queries.map(withExactColumns), between, context);
  const result = arrangement === undefined ? whole : arranged(whole, arrangement, context);
  return withDoublesOf(queries, result, context.exprs);
}

/**
 * Applies `intersect` first, then the other operators from left to right. Consecutive unions form
 * one operation.
 */
function combined(
  queries: readonly BoundQuery[],
  operators: readonly SetOperator[],
  context: BindContext,
): BoundQuery {
  const terms = [queries[0]!];
  const between: SetOperator[] = [];
  for (const [i, operator] of operators.entries()) {
    const next = queries[i + 1]!;
    if (operator.name === 'intersect')
      terms.push(setOperation(operator, [terms.pop()!, next], context));
    else {
      terms.push(next);
      between.push(operator);
    }
  }
  let run = [terms[0]!];
  const united = (): BoundQuery =>
    run.length === 1 ? run[0]! : setOperation(UNION_ALL, run, context);
  for (const [i, operator] of between.entries()) {
    const next = terms[i + 1]!;
    if (operator.name === 'except') run = [setOperation(operator, [united(), next], context)];
    else run.push(next);
    const following = between[i + 1];
    const endsDistinctRun = following?.name !== 'union' || following.all;
    if (operator.name === 'union' && !operator.all && endsDistinctRun)
      run = [withoutDuplicates(united(), context)];
  }
  return united();
}

function setOperation(
  { name, all }: SetOperator,
  queries: readonly BoundQuery[],
  context: BindContext,
): BoundQuery {
  const [first] = queries as readonly [BoundQuery];
  const other = queries.find(({ columns }) => columns.length !== first.columns.length);
  if (other !== undefined)
    throw invalidOperation(
      'columns in select clause not identical',
      `one select has ${first.columns.length} columns, another has ${other.columns.length}`,
    );
  const values = first.columns.map((_, i) =>
    unified(
      queries.map((query) => valueAt(query, i)),
      context,
    ),
  );
  const types = values.map((column) =>
    column.map((value, at) => literalOf(queries[at]!.node, value) ?? value),
  );
  const columns = first.columns.map((column, i) => {
    const type = commonType(types[i]!);
    if (type === undefined)
      throw invalidOperation(
        'columns in select clause not identical',
        `the values of ${column.name} have no common type`,
      );
    // These compare bytes, which differ between equal intervals.
    if (type.logical === 'interval' && name !== 'union')
      throw invalidOperation(
        'not support column types',
        `${name} does not take the interval ${column.name}: use extract(epoch from …)`,
      );
    const meanings = new Set(
      queries.flatMap(({ columns: own }) =>
        isNullLiteral(own[i]!.field) ? [] : [own[i]!.field.meaning],
      ),
    );
    const [meaning] = meanings.size === 1 ? meanings : [];
    return { ...column, field: newField(column.name, type, meaning) };
  });
  const fields = columns.map(({ field }) => field);
  const inputs = queries.map(({ node }, at) => ({
    node,
    columns: fields.map((field, i) => converted(values[i]![at]!, field, types[i]!, context.exprs)),
  }));
  return {
    node: { kind: 'set', operator: name, all, fields, inputs },
    columns,
    correlation: [],
    onlyRow: undefined,
  };
}

/** A column of a query or, if it lists a string that has no type yet, that string. */
function valueAt({ node, columns }: BoundQuery, position: number): Expr {
  const { field } = columns[position]!;
  const literal = literalOf(node, field);
  return literal?.logical === 'unknown' ? literal : field;
}

/** The literal that a select lists as this field. */
function literalOf(node: LogicalNode, field: Expr): Expr | undefined {
  if (node.kind !== 'project') return undefined;
  const expr = node.outputs.find((output) => output.field === field)?.expr;
  return expr?.kind === 'constant' ? expr : undefined;
}

/** Strings have one representation, and so have integers, so most conversions need no work. */
function converted(value: Expr, wanted: ValueType, all: readonly Expr[], exprs: Exprs): Expr {
  if (isNullLiteral(value)) return exprs.constant(null, wanted);
  // `coalesce` converts without rounding.
  if (areMixedIntegers(all))
    return exprs.call('coalesce', [
      value,
      exprs.constant(null, BIGINT),
      exprs.constant(null, UBIGINT),
    ]);
  const isWide = value.type === SqlType.BIGINT || value.type === SqlType.UBIGINT;
  const needsCast = isWide && wanted.type !== value.type;
  return needsCast ? exprs.call('cast', [value], wanted) : value;
}

function withoutDuplicates(query: BoundQuery, context: BindContext): BoundQuery {
  const keys = query.columns.map(({ field }) => ({
    field: newField(field.name, field),
    expr: field,
  }));
  const columns = query.columns.map((column, i) => ({ ...column, field: keys[i]!.field }));
  return { ...query, node: withEqualIntervals(aggregated(query.node, keys, []), context), columns };
}

/** `order by` and `limit` of a whole set operation, whose keys name result columns. */
function arranged(
  query: BoundQuery,
  { orderBy, limit }: Arrangement,
  context: BindContext,
): BoundQuery {
  const { node, columns } = query;
  const site = plainSite(
    context,
    new Scope([resultMember(node, columns, undefined, false)]),
    'invalid column name',
  );
  const keys = orderBy.flatMap((item) => {
    const at = ordinalOf(item.expression);
    const expr = at === undefined ? bindExpression(item.expression, site) : columns[at]?.field;
    if (expr === undefined)
      throw invalidOperation('invalid column name', `the result has no column ${at! + 1}`);
    return sortKeysOf(item, expr, context);
  });
  return { ...query, node: limited(sorted(node, keys), [], rowLimitOf(limit)) };
}
