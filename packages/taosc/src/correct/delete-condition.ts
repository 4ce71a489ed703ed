/** Splits the condition of a `delete` into a time range and a filter on child tables. Pure. */
import { invalidOperation, isTextType } from '@tdnode/common';
import type { PlanTable } from '@tdnode/query';
import { conjunctsOf, mapParts, partsOf, printExpression, type Expression } from '@tdnode/sql';

/** Both parts must hold. An undefined part is always true. */
export interface DeleteCondition {
  readonly time: Expression | undefined;
  readonly tables: Expression | undefined;
}

/**
 * Throws TSC_INVALID_OPERATION for an operand of `and` that reads an ordinary column, mixes the
 * timestamp with tags, or tests tags when `table` is not a supertable. Unknown names are otherwise
 * left to the planner.
 */
export function splitDeleteCondition(where: Expression, table: PlanTable): DeleteCondition {
  const { columns, tags } = table.schema;
  const isTag = (name: string): boolean =>
    name === 'tbname' || tags.some((tag) => tag.name === name);
  const time: Expression[] = [];
  const tables: Expression[] = [];
  for (const part of conjunctsOf(where)) {
    const names = columnsIn(part);
    const column = columns.slice(1).find(({ name }) => names.includes(name));
    if (column !== undefined)
      throw refused(`${column.name} is a column; only the timestamp, tags and tbname choose rows`);
    const tag = names.find(isTag);
    const other = names.find((name) => !isTag(name));
    if (tag !== undefined && table.kind !== 'stable')
      throw refused(`a condition on ${tag} requires a supertable, and ${table.name} is not one`);
    if (tag !== undefined && other !== undefined)
      throw refused(
        `${printExpression(part)} mixes ${tag} and ${other}; they can be joined only by and`,
      );
    (tag === undefined ? time : tables).push(part);
  }
  return { time: allOf(time), tables: allOf(tables) };
}

/**
 * The condition with the numbers that a string tag must equal as strings. Throws if it compares a
 * string tag with a number in another way. Dialect 3 would compare numbers, so that `site = 0` would
 * delete from every site whose name is a word.
 */
export function withoutNumbersForStrings(condition: Expression, table: PlanTable): Expression {
  const parts = partsOf(condition);
  const isString = (part: Expression): boolean =>
    part.kind === 'column' &&
    (part.name === 'tbname' ||
      table.schema.tags.some(({ name, type }) => name === part.name && isTextType(type)));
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
      `${printExpression(condition)} compares a string with a number; quote the number or cast the string`,
    );
  return mapParts(condition, (part) =>
    isNumber(part)
      ? { kind: 'string', value: printExpression(part), start: part.start, end: part.end }
      : part,
  );
}

/**
 * Joins the parts with `and`. The tree is balanced, as the parser builds it, so that recursion over
 * it stays shallow.
 */
function allOf(parts: readonly Expression[]): Expression | undefined {
  if (parts.length <= 1) return parts[0];
  const half = parts.length >> 1;
  const left = allOf(parts.slice(0, half))!;
  const right = allOf(parts.slice(half))!;
  return { kind: 'binary', op: 'and', left, right, start: left.start, end: right.end };
}

function columnsIn(expression: Expression): string[] {
  const names: string[] = [];
  const visit = (part: Expression): Expression => {
    if (part.kind === 'column') names.push(part.name);
    return mapParts(part, visit);
  };
  visit(expression);
  return names;
}

function refused(detail: string): Error {
  return invalidOperation('invalid condition in delete', detail);
}
