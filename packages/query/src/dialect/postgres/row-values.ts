/** Tests of row values such as `(a, b)`, restated as tests of their fields. */
import { invalidOperation } from '@tdnode/common';
import type { BinaryOperator, Expression } from '@tdnode/sql';
import { fieldsOfRow, nullTest } from '../../bind/syntax.ts';

/** An ordering nests two conditions for each field. */
const MAX_ORDERED_FIELDS = 32;

/** Undefined for an expression that tests no row value. Throws TaosError. */
export function withoutRowValues(test: Expression): Expression | undefined {
  if (fieldsOfRow(test) !== undefined)
    throw invalidOperation(
      'invalid expression',
      'a row value can only be compared with another one',
    );
  if (test.kind === 'binary') {
    const left = fieldsOfRow(test.left);
    return left && comparison(test.op, left, test.right);
  }
  if (test.kind !== 'in' && test.kind !== 'isNull') return undefined;
  const fields = fieldsOfRow(test.operand);
  if (fields === undefined) return undefined;
  if (test.kind === 'isNull' && fields.some(fieldsOfRow)) return undefined;
  if (test.kind === 'isNull')
    return junction(
      'and',
      fields.map((field) => nullTest(field, test.negated)),
    );
  if (test.items.length === 0) return undefined;
  return junction(
    'or',
    test.items.map((item) => comparison('=', fields, item)),
  );
}

function comparison(op: BinaryOperator, left: readonly Expression[], row: Expression): Expression {
  const right = fieldsOfRow(row);
  if (right?.length !== left.length)
    throw invalidOperation(
      'invalid expression',
      `a row of ${left.length} values can only be compared with another such row`,
    );
  if ([...left, ...right].some(fieldsOfRow))
    throw invalidOperation('invalid expression', 'row values cannot be nested');
  const pair = (operator: BinaryOperator, at: number): Expression =>
    binary(operator, left[at]!, right[at]!);
  if (op === '=' || op === '<>' || op === 'is distinct from')
    return junction(
      op === '=' ? 'and' : 'or',
      left.map((_, at) => pair(op, at)),
    );
  if (!/^[<>]=?$/u.test(op) || left.length > MAX_ORDERED_FIELDS)
    throw invalidOperation('invalid expression', `${op} takes no rows of ${left.length} values`);
  const strict = op[0] as '<' | '>';
  let test = pair(op, left.length - 1);
  // The first pair that is unequal or NULL decides. `a <= x` also bounds a scan.
  for (let at = left.length - 2; at >= 0; at--)
    test = binary('and', pair(`${strict}=`, at), binary('or', pair(strict, at), test));
  return test;
}

function binary(op: BinaryOperator, left: Expression, right: Expression): Expression {
  return { kind: 'binary', op, left, right, start: left.start, end: right.end };
}

/** A balanced tree. */
function junction(op: 'and' | 'or', tests: readonly Expression[]): Expression {
  if (tests.length === 1) return tests[0]!;
  const middle = tests.length >> 1;
  return binary(op, junction(op, tests.slice(0, middle)), junction(op, tests.slice(middle)));
}
