/** Examines the conditions of `update` and `delete`. Pure. */
import type { Column } from '@tdnode/common';
import type { PlanTable } from '@tdnode/query';
import {
  asLiterals,
  build,
  conjunctsOf,
  mapParts,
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
