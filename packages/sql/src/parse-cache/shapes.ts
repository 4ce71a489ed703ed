/**
 * A shape is a select from one table that has parameters in place of the literals in its where
 * clause. The selects of a shape share a cached plan.
 */
import { BoundedCache } from '@tdnode/common';
import { expressionsOf, mapParts, someExpression } from '../ast/map-parts.ts';
import type { Expression, FromTable, SelectBranch, SelectStatement } from '../ast/query.ts';
import type { Statement } from '../ast/statement.ts';
import { printStatement } from '../printer/statement.ts';

/** Longer statements are not cached. */
export const MAX_CACHED_LENGTH = 2048;
const MAX_SHAPES = 1024;

/** The parts of a select that can have a shape. */
export interface PlainSelect {
  readonly select: SelectStatement;
  readonly branch: SelectBranch;
  readonly from: FromTable;
}

/** Undefined unless the statement is a single select of one table, without subqueries. */
export function plainSelectOf(select: Statement): PlainSelect | undefined {
  if (select.kind !== 'select' || select.branches.length > 1 || select.tail) return undefined;
  const branch = select.branches[0]!;
  const [from, second] = branch.from;
  if (from?.kind !== 'table' || second !== undefined) return undefined;
  return has(branch, (part) => 'select' in part) ? undefined : { select, branch, from };
}

/** Whether a column is qualified, so that the select does not fit a table of another name. */
export function namesItsTable(branch: SelectBranch): boolean {
  return has(branch, (part) => 'table' in part && part.table !== undefined);
}

/** Replaces numbers and strings by the parameters that `indexOf` names. Those for which it is -1 stay. */
export function withParameters(
  expression: Expression,
  indexOf: (literal: Expression) => number,
): Expression {
  if (expression.kind !== 'number' && expression.kind !== 'string')
    return mapParts(expression, (part) => withParameters(part, indexOf));
  const index = indexOf(expression);
  const { start, end } = expression;
  return index < 0 ? expression : { kind: 'parameter', index, start, end };
}

/** Finds the shapes of trees that were rewritten after parsing, so that their text does not tell it. */
export class TreeShapes {
  readonly #byText = new BoundedCache<string, object>(MAX_SHAPES);

  /** Returns the statement with its shape, if it can have one. */
  assign(statement: Statement): Statement {
    const plain = statement.end > MAX_CACHED_LENGTH ? undefined : plainSelectOf(statement);
    if (plain === undefined) return statement;
    const text = textOf(plain);
    if (text.length > MAX_CACHED_LENGTH) return statement;
    let shape = this.#byText.get(text);
    if (shape === undefined) {
      shape = {};
      this.#byText.set(text, shape);
    }
    return { shape, ...plain.select };
  }
}

function textOf({ select, branch, from }: PlainSelect): string {
  // Child tables share a plan; the plan cache checks that they have one supertable.
  const name = namesItsTable(branch) ? from.name : from.name.replaceAll(/\d+/g, '0');
  const where = branch.where && withParameters(branch.where, () => 0);
  const general = { ...branch, from: [{ ...from, name }], where };
  // A value may be printed like a literal, but keeps the type of its parameter.
  let types = '';
  has(general, (part) => {
    if (part.kind === 'number') types += `${part.sentAs ?? part.isBound},`;
    if (part.kind === 'string') types += `${part.isUntyped},`;
    return false;
  });
  return types + printStatement({ ...select, branches: [general] });
}

function has(branch: SelectBranch, test: (part: Expression) => boolean): boolean {
  return expressionsOf(branch).some((expression) => someExpression(expression, test));
}
