/** Binds the parameters of a statement that is described, and the calls that would read their values. */
import { SqlType, syntaxError, type PostgresTypeName } from '@tdnode/common';
import type { ParameterReference } from '@tdnode/sql';
import { literalTypeBeside } from '../../bind/comparison.ts';
import type { BindContext } from '../../bind/context.ts';
import { isOpenParameter, parameterAs } from '../../bind/open-parameters.ts';
import { inStorageType } from '../../bind/storage-types.ts';
import type { Expr } from '../../logical/expr.ts';
import {
  roleAt,
  type ArgumentRole,
  type ArgumentType,
  type ScalarFunction,
  type ValueType,
} from '../../scalar/scalar-function.ts';
import {
  BIGINT,
  BOOL,
  DATE,
  DOUBLE,
  INT,
  INTERVAL,
  LOCAL_TIMESTAMP,
  NUMERIC,
  TIME,
  TIMESTAMP,
  typeOf,
} from '../../scalar/value-types.ts';
import { FLOAT, SMALLINT, isOpen } from './type-rules.ts';

/** The values of the other types are read like string literals. */
export const PARAMETER_TYPES: { readonly [Name in PostgresTypeName]?: ValueType } = {
  bool: BOOL,
  bytea: { type: SqlType.VARBINARY, bytes: 1 },
  date: DATE,
  float4: FLOAT,
  float8: DOUBLE,
  int2: SMALLINT,
  int4: INT,
  int8: BIGINT,
  interval: INTERVAL,
  numeric: NUMERIC,
  oid: BIGINT,
  time: TIME,
  timestamp: LOCAL_TIMESTAMP,
  timestamptz: TIMESTAMP,
};

const ROLE_TYPES: { readonly [Role in ArgumentRole]?: ValueType } = {
  condition: BOOL,
  epoch: TIMESTAMP,
  time: TIMESTAMP,
  width: INTERVAL,
};

/** Each open argument triples the combinations of types to try. */
const MAX_TRIED_ARGUMENTS = 4;

/** Throws TaosError unless the statement is described. */
export function bindParameter(reference: ParameterReference, context: BindContext): Expr {
  const { environment, exprs } = context;
  const types = environment.parameterTypes;
  if (types === undefined)
    throw syntaxError(`there is no parameter $${reference.index + 1}`, reference.start);
  const type = PARAMETER_TYPES[types.get(reference) ?? 'text'];
  return type === undefined ? exprs.openParameter(reference) : exprs.constant(null, type);
}

/**
 * A NULL in the result type of one of TDnode's functions, whose open arguments get the first types
 * that it takes. Undefined if there are none.
 */
export function describedCall(
  definition: ScalarFunction,
  written: readonly Expr[],
  context: BindContext,
): Expr | undefined {
  const [least, most] = definition.arity;
  if (written.length < least || written.length > most) return undefined;
  const alternative = written.find(
    (arg, i) => roleAt(definition, i) === 'alternative' && !isOpen(arg),
  );
  const args = written.map((arg, i) => {
    const role = roleAt(definition, i);
    const type =
      role === 'alternative' ? alternative && literalTypeBeside(alternative) : ROLE_TYPES[role];
    return type === undefined ? arg : inStorageType(parameterAs(arg, type, context), context);
  });
  const open = [...args.keys()]
    .filter((i) => isOpenParameter(args[i]!))
    .slice(0, MAX_TRIED_ARGUMENTS);
  // A function checks the values of its constants, so those without one must not look constant.
  const given = args.map((arg) =>
    arg.kind === 'constant' && arg.value === null ? typeOf(arg) : arg,
  );
  for (const types of combinations(given, open, [DOUBLE, INT])) {
    const result = definition.result(types);
    if (result === undefined) continue;
    for (const i of open) parameterAs(args[i]!, types[i]!, context);
    return context.exprs.constant(null, result);
  }
  return undefined;
}

/** The arguments with those at `positions` as they are, or in one of the `others`. */
function* combinations(
  args: readonly ArgumentType[],
  [position, ...rest]: readonly number[],
  others: readonly ValueType[],
): Generator<readonly ArgumentType[]> {
  if (position === undefined) return yield args;
  for (const type of [args[position]!, ...others])
    yield* combinations(args.with(position, type), rest, others);
}
