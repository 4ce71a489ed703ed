/**
 * A select binds only the columns of its sources that it can name, so that its cost does not grow
 * with their width. Through a `*`, these are also the ones that its reader can name.
 */
import { SqlType, countWork } from '@tdnode/common';
import { expressionsOf, someExpression } from '@tdnode/sql';
import type { Expression, FromItem, SelectBranch, SelectStatement } from '@tdnode/sql';
import { callsOf, isAggregated, ordinalOf } from './syntax.ts';

/** Tells whether a column is needed, by its name in lower case. Undefined means that all are. */
export type Demand = ((name: string) => boolean) | undefined;

/** The work of passing over a column that is not bound. */
export const SKIP_UNITS = 4;

/** The demand of `exists`. */
export const NO_COLUMNS: Demand = () => false;

/**
 * Whether a column is bound. The first one always is, so that no relation is left without columns.
 * So are timestamps, which a select can use as its time without naming them.
 */
export function isDemanded(demand: Demand, name: string, type: SqlType, position: number): boolean {
  if (demand === undefined || position === 0 || type === SqlType.TIMESTAMP) return true;
  countWork(SKIP_UNITS);
  return demand(name.toLowerCase());
}

/** What a select needs of its sources, if its stars stand for `ofStars`. */
export function demandOf(select: SelectBranch, ofStars: Demand): Demand {
  const hasStar = select.pivot
    ? select.pivot.keys.length === 0
    : select.items.some(({ expression }) => expression.kind === 'star');
  if (hasStar && ofStars === undefined) return undefined;
  const expressions = expressionsOf(select);
  if (expressions.some((one) => someExpression(one, takesAllColumns))) return undefined;
  const names = namesIn([...expressions, ...select.from.flatMap(lateralExpressionsOf)]);
  for (const { join } of select.from)
    for (const name of join?.using ?? []) names.add(name.toLowerCase());
  return (name) => names.has(name) || (hasStar && ofStars!(name));
}

/** Whether the query has the same rows and names if its stars stand for fewer columns. */
export function hasOptionalStars(select: SelectStatement): boolean {
  const isPlain = (branch: SelectBranch): boolean =>
    branch.items.some(({ expression }) => expression.kind === 'star') &&
    branch.pivot === undefined &&
    !branch.distinct &&
    !branch.tagsOnly &&
    !isAggregated(branch) &&
    callsOf(branch).length === 0;
  return (
    select.operators === undefined &&
    select.branches.every(isPlain) &&
    keysOf(select).every((key) => ordinalOf(key) === undefined)
  );
}

/** What the optional stars of a query stand for. It is the same in all selects of a union. */
export function demandOfStars(select: SelectStatement, ofReader: NonNullable<Demand>): Demand {
  const names = namesIn(keysOf(select));
  return names.size === 0 ? ofReader : (name) => names.has(name) || ofReader(name);
}

/** The expressions that can refer to the query's own results. */
function keysOf({ branches, tail }: SelectStatement): Expression[] {
  const sorted = [...branches, tail].flatMap((one) => one?.orderBy ?? []);
  const others = branches.flatMap(({ partitionBy, distinctOn = [] }) => [partitionBy, distinctOn]);
  return [...sorted.map(({ expression }) => expression), ...others.flat()];
}

/** A lateral subquery may use the columns of the sources before it. */
function lateralExpressionsOf(item: FromItem): Expression[] {
  return item.kind === 'subquery' && item.isLateral
    ? item.select.branches.flatMap(expressionsOf)
    : [];
}

function takesAllColumns(part: Expression): boolean {
  if (part.kind !== 'call' || part.name === 'count') return false;
  return part.args.some(({ kind }) => kind === 'star');
}

function namesIn(expressions: readonly Expression[]): Set<string> {
  const names = new Set<string>();
  const visit = (part: Expression): boolean => {
    if (part.kind === 'column') names.add(part.name.toLowerCase());
    // The binder refuses a column's name in the wrong quotes.
    else if (part.kind === 'string') names.add(part.value.toLowerCase());
    // A subquery may use outer columns.
    else if ('select' in part)
      for (const inner of part.select.branches.flatMap(expressionsOf)) someExpression(inner, visit);
    return false;
  };
  for (const expression of expressions) someExpression(expression, visit);
  return names;
}
