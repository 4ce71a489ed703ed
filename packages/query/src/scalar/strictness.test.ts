import { SqlType, TaosError } from '@tdnode/common';
import { expect, it } from 'vitest';
import { Exprs, type Expr } from '../logical/expr.ts';
import type { ScalarFunction } from './scalar-function.ts';
import { allScalars } from './table.ts';
import { BIGINT, BOOL, DOUBLE, TIMESTAMP } from './value-types.ts';

const MAX_ARGUMENTS = 3;
const exprs = new Exprs('ms', 'UTC');
const SAMPLES: readonly Expr[] = [
  exprs.constant(0, BIGINT),
  exprs.constant(1, DOUBLE),
  exprs.constant(1, BOOL),
  exprs.constant(1_700_000_000_000, TIMESTAMP),
  exprs.constant(Buffer.from('day'), { type: SqlType.BINARY, bytes: 3 }),
  exprs.constant(Buffer.from('{"day":1}'), { type: SqlType.JSON, bytes: 9 }),
];

function argumentLists(length: number): Expr[][] {
  if (length === 0) return [[]];
  return argumentLists(length - 1).flatMap((list) => SAMPLES.map((last) => [...list, last]));
}

/** False also if the function does not take such arguments. */
function hasValue({ name }: ScalarFunction, args: readonly Expr[]): boolean {
  try {
    const result = exprs.call(name, args);
    return result.kind === 'constant' && result.value !== null;
  } catch (error) {
    if (error instanceof TaosError) return false;
    throw error;
  }
}

function breaksStrictness(definition: ScalarFunction): boolean {
  const { arity, strictIn } = definition;
  for (let count = arity[0]; count <= Math.min(arity[1], MAX_ARGUMENTS); count++)
    for (const args of argumentLists(count)) {
      if (!hasValue(definition, args)) continue;
      const strict = strictIn === 'first' ? args.slice(0, 1) : args;
      if (strict.some((arg, at) => hasValue(definition, args.with(at, exprs.constant(null, arg)))))
        return true;
    }
  return false;
}

it('gives NULL for NULL in each argument that a function declares strict', () => {
  const strict = allScalars.filter(({ strictIn }) => strictIn !== 'none');
  expect(strict.filter(breaksStrictness).map(({ name }) => name)).toEqual([]);
});
