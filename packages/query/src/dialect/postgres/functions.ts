/** The scalar functions whose names PostgreSQL has. */
import { postgresTypeOf } from '@tdnode/common';
import { textConstant } from '../../bind/comparison.ts';
import type { BindContext } from '../../bind/context.ts';
import type { Expr } from '../../logical/expr.ts';
import { commonType, INT, isTemporal } from '../../scalar/value-types.ts';
import { unified } from './coercion.ts';
import { FORMAT_FUNCTIONS } from './format-functions.ts';
import { NUMBER_FUNCTIONS } from './number-functions.ts';
import { overlaps } from './overlaps.ts';
import { REGEX_FUNCTIONS } from './regex-functions.ts';
import { noSuchForm, type Form } from './signatures.ts';
import { TEXT_FUNCTIONS } from './text-functions.ts';
import { nameOfType } from './type-rules.ts';

/** Binds a call. Undefined leaves it to TDnode's function of that name. Throws TaosError. */
export type PostgresFunction = (args: readonly Expr[], context: BindContext) => Expr | undefined;

function extreme(name: string): Form {
  return (args, context) => {
    if (args.length === 0) return undefined;
    const values = unified(args, context);
    const type = commonType(values);
    return type && context.exprs.call(name, values, type);
  };
}

function countOf(countsNulls: boolean): Form {
  return (args, { exprs }) => {
    const flags = args
      .map((arg) => (countsNulls ? exprs.call('is null', [arg]) : exprs.isNotNull(arg)))
      .map((flag) => exprs.call('cast', [flag], INT));
    if (flags.length === 0 || flags.length > MAX_ARGUMENTS) return undefined;
    return flags.reduce((sum, flag) => exprs.call('pg +', [sum, flag], INT));
  };
}

const typeName: Form = ([value, surplus], context) => {
  if (value === undefined || surplus !== undefined) return undefined;
  const name = isTemporal(value)
    ? postgresTypeOf(value.type, value.logical).sqlName
    : nameOfType(value);
  return textConstant(name, context);
};

/** As in PostgreSQL. */
const MAX_ARGUMENTS = 100;

export const POSTGRES_FUNCTIONS: ReadonlyMap<string, PostgresFunction> = new Map(
  Object.entries({
    ...FORMAT_FUNCTIONS,
    ...NUMBER_FUNCTIONS,
    ...REGEX_FUNCTIONS,
    ...TEXT_FUNCTIONS,
    greatest: extreme('pg greatest'),
    least: extreme('pg least'),
    num_nonnulls: countOf(false),
    num_nulls: countOf(true),
    overlaps,
    pg_typeof: typeName,
  }).map(([name, bind]) => [
    name,
    (args, context) => {
      const bound = bind(args, context);
      if (bound === undefined) throw noSuchForm(name, args);
      return bound;
    },
  ]),
);
