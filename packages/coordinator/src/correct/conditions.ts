/** Examines the conditions of `update` and `delete`. Pure. */
import { invalidOperation, isTextType, type Column } from '@tdnode/common';
import type { PlanTable } from '@tdnode/query';
import {
  asLiterals,
  build,
  conjunctsOf,
  mapParts,
  partsOf,
  printExpression,
  someExpression,
  type Expression,
} from '@tdnode/sql';

/** Both parts must hold. An undefined part is always true. */
export interface SplitCondition {
  /** The operands of `and` that read only tags, if the table is a supertable. */
  readonly tables: Expression | undefined;
  readonly rows: Expression | undefined;
}

/** Separates the choice of child tables from the choice of their rows. */
export function splitCondition(where: Expression, table: PlanTable): SplitCondition {
  const tables: Expression[] = [];
  const rows: Expression[] = [];
  for (const part of conjunctsOf(where)) {
    const names = namesIn(part);
    const hasOnlyTags = names.length > 0 && names.every((name) => isTagName(name, table));
    (hasOnlyTags && !hasSubquery(part) && table.kind === 'stable' ? tables : rows).push(part);
  }
  return {
    tables: tables.length === 0 ? undefined : build.allOf(tables),
    rows: rows.length === 0 ? undefined : build.allOf(rows),
  };
}

/** Whether a name has one value for a whole table. */
export function isTagName(name: string, { schema }: PlanTable): boolean {
  return name === 'tbname' || schema.tags.some((tag) => tag.name === name);
}

/** The columns besides the timestamp that a condition may read. A subquery may read any. */
export function columnsRead(condition: Expression, { schema }: PlanTable): readonly Column[] {
  const readsAny = hasSubquery(condition);
  const names = new Set(namesIn(condition));
  return schema.columns.slice(1).filter(({ name }) => readsAny || names.has(name));
}

function hasSubquery(condition: Expression): boolean {
  return someExpression(condition, (part) => 'select' in part);
}

/**
 * Dialect 3 compares a string with a number as numbers, so that `site = 0` holds for every site
 * whose name is a word. To keep a delete or update from matching all of those, this returns
 * `site = 0 and site = '0'`: the condition, and a copy with those numbers as strings.
 */
export function narrowedForStrings(condition: Expression, table: PlanTable): Expression {
  const asStrings = withoutNumbersForStrings(condition, table);
  const isSame = printExpression(asStrings) === printExpression(condition);
  return isSame ? condition : build.allOf([condition, asStrings]);
}

/** Throws if a string is compared with a number in another way than by `=` or `in`. */
function withoutNumbersForStrings(condition: Expression, table: PlanTable): Expression {
  const parts = partsOf(condition);
  const isString = (part: Expression): boolean =>
    part.kind === 'column' &&
    (part.name === 'tbname' ||
      [table.schema.tags, table.schema.columns].some((list) =>
        list.some(({ name, type }) => name === part.name && isTextType(type)),
      ));
  const isNumber = (part: Expression): boolean =>
    part.kind === 'number' || (part.kind === 'unary' && isNumber(part.operand));
  const isComparison =
    condition.kind === 'binary'
      ? /^(?:[<>]=?|=|<>|is distinct from)$/.test(condition.op)
      : condition.kind === 'in' || condition.kind === 'between';
  if (!isComparison || !parts.some(isString) || !parts.some(isNumber))
    return mapParts(condition, (part) => withoutNumbersForStrings(part, table));
  if (condition.kind !== 'in' && (condition.kind !== 'binary' || condition.op !== '='))
    throw refused(
      `${printExpression(asLiterals(condition))} compares a string with a number; quote the number or cast the string`,
    );
  return mapParts(condition, (part) => (isNumber(part) ? numberAsString(part) : part));
}

/**
 * Turns a number literal into a string literal with the same signs and digits. A bound parameter
 * keeps the digits that its client sent.
 */
export function numberAsString(number: Expression): Expression {
  const { start, end } = number;
  return { kind: 'string', value: printExpression(asLiterals(number)), start, end };
}

/** The columns and tags that an expression names outside its subqueries. */
export function namesIn(expression: Expression): string[] {
  const names: string[] = [];
  const visit = (part: Expression): Expression => {
    if (part.kind === 'column') names.push(part.name);
    return mapParts(part, visit);
  };
  visit(expression);
  return names;
}

function refused(detail: string): Error {
  return invalidOperation('invalid condition in delete or update', detail);
}
