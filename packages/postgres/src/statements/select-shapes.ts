/** Gives translated selects the `shape` by which the coordinator caches their plans. */
import {
  expressionsOf,
  mapParts,
  printStatement,
  someExpression,
  type Expression,
  type SelectStatement,
} from '@tdnode/sql';

const MAX_SHAPES = 1024;
/** Longer statements are not cached. */
const MAX_LENGTH = 2048;

/** The first where clause of each shape, by the select's text with that clause's literals blanked. */
const shapes = new Map<string, { readonly where: Expression | undefined }>();

/** Unchanged unless it is a single select of one table, without subqueries. */
export function withShape(select: SelectStatement): SelectStatement {
  const branch = select.branches[0]!;
  const [from] = branch.from;
  const isSingle =
    select.branches.length === 1 && select.tail === undefined && branch.from.length === 1;
  if (!isSingle || from?.kind !== 'table' || select.end > MAX_LENGTH) return select;
  const has = (test: (part: Expression) => boolean): boolean =>
    expressionsOf(branch).some((one) => someExpression(one, test));
  if (has((part) => 'select' in part)) return select;
  // Its text would be that of a string literal, which is bound differently.
  const isUntyped = (part: Expression): boolean => 'isUntyped' in part;
  if (expressionsOf(branch).some((one) => one !== branch.where && someExpression(one, isUntyped)))
    return select;
  const literals: Expression[] = [];
  const blanked =
    branch.where &&
    mapLiterals(branch.where, (literal) => {
      literals.push(literal);
      return literal.kind === 'string'
        ? { ...literal, value: '' }
        : { ...literal, text: literal.form === 'float' ? '0.0' : '0' };
    });
  const isNamed = has((part) => 'table' in part && part.table !== undefined);
  // Child tables share a plan; the cache checks that they have one supertable.
  const name = isNamed ? from.name : from.name.replaceAll(/\d+/g, '0');
  const key = printStatement({
    ...select,
    branches: [{ ...branch, from: [{ ...from, name }], where: blanked }],
  });
  if (key.length > MAX_LENGTH) return select;
  let shape = shapes.get(key);
  if (shape === undefined) {
    if (shapes.size === MAX_SHAPES) shapes.clear();
    shapes.set(key, (shape = { where: blanked }));
  }
  // The selects of a shape share their column references.
  let next = 0;
  const where = shape.where && mapLiterals(shape.where, () => literals[next++]!);
  return { ...select, branches: [{ ...branch, where }], shape };
}

type Literal = Extract<Expression, { kind: 'string' | 'number' }>;

function mapLiterals(expression: Expression, of: (literal: Literal) => Expression): Expression {
  const isLiteral = expression.kind === 'string' || expression.kind === 'number';
  return isLiteral ? of(expression) : mapParts(expression, (part) => mapLiterals(part, of));
}
