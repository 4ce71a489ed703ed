/** Binds PostgreSQL's mathematical functions. Most take `numeric` or `float8`, and an integer as the latter. */
import { isFloatType, SqlType } from '@tdnode/common';
import type { BindContext } from '../../bind/context.ts';
import type { Expr } from '../../logical/expr.ts';
import { UNARY_FUNCTIONS } from '../../scalar/postgres/number-functions.ts';
import type { ValueType } from '../../scalar/scalar-function.ts';
import { BIGINT, DOUBLE, INT, NUMERIC } from '../../scalar/value-types.ts';
import { coerced, labelled } from './coercion.ts';
import { arithmetic } from './operators.ts';
import { decimal, either, form, integer, number, type Form } from './signatures.ts';
import { isDecimal } from './type-rules.ts';

function isFloat(value: Expr): boolean {
  return isFloatType(value.type) && !isDecimal(value);
}

function ofFloats(name: string, count = 1): Form {
  return form(
    Array.from({ length: count }, () => number),
    ({ exprs }, ...args) => exprs.call(name, args, DOUBLE),
  );
}

/** The same for a function that also exists for `numeric`. */
function ofFloatsOrDecimals(name: string, count = 1): Form {
  return form(
    Array.from({ length: count }, () => number),
    ({ exprs }, ...args) =>
      exprs.call(name, args, args.some(isDecimal) && !args.some(isFloat) ? NUMERIC : DOUBLE),
  );
}

/** A function whose result is a whole number, so that a `numeric` stays exact. */
function whole(name: string, ofFloat = name): Form {
  return form([number], (context, x) => {
    if (isDecimal(x)) return context.exprs.call(name, [x], x);
    const float = coerced(x, DOUBLE, context);
    return isFloat(x) || name === 'sign' ? context.exprs.call(ofFloat, [float], DOUBLE) : float;
  });
}

/** PostgreSQL has no such form for floats, so they get TDnode's function. */
function withPlaces(name: string, ofFraction = name, ofInteger = name): Form {
  return form([decimal, integer], ({ exprs }, x, places) => {
    if (isFloat(x)) return exprs.call(name, [x, places]);
    if (isFloatType(x.type)) return exprs.call(ofFraction, [x, places], NUMERIC);
    const type: ValueType = isDecimal(x) ? x : { ...BIGINT, logical: 'numeric' };
    if (places.kind === 'constant' && Number(places.value ?? NaN) >= 0)
      return labelled(x, type, exprs);
    return exprs.call(ofInteger, [x, places], type);
  });
}

function ofIntegers(name: string): Form {
  return (args, context) => {
    if (args.some(({ type }) => isFloatType(type))) return undefined;
    return form([integer, integer], ({ exprs }, a, b) => {
      const isWide = [a, b].some(({ type, bytes }) => bytes > INT.bytes || type === SqlType.UINT);
      const logical = isDecimal(a) || isDecimal(b) ? 'numeric' : undefined;
      return exprs.call(name, [a, b], { ...(isWide ? BIGINT : INT), logical });
    })(args, context);
  };
}

/** The dividend without its remainder is a multiple of the divisor, but for rounding errors. */
function div(context: BindContext, a: Expr, b: Expr): Expr {
  const multiple = arithmetic('-', a, arithmetic('%', a, b, context), context);
  const quotient = coerced(arithmetic('/', multiple, b, context), NUMERIC, context);
  return context.exprs.call('round', [quotient], quotient);
}

const SHARED = ['atan', 'cos', 'degrees', 'radians', 'sin', 'tan'];

export const NUMBER_FUNCTIONS: Readonly<Record<string, Form>> = {
  ...Object.fromEntries(SHARED.map((name) => [name, ofFloats(name)])),
  ...Object.fromEntries(Object.keys(UNARY_FUNCTIONS).map((name) => [name, ofFloats(`pg ${name}`)])),
  abs: form([number], ({ exprs }, x) => exprs.call('abs', [x], x)),
  atan2: ofFloats('atan2', 2),
  ceil: whole('ceil'),
  ceiling: whole('ceil'),
  div: form([decimal, decimal], div),
  exp: ofFloatsOrDecimals('pg exp'),
  floor: whole('floor'),
  gcd: ofIntegers('pg gcd'),
  lcm: ofIntegers('pg lcm'),
  ln: ofFloatsOrDecimals('pg ln'),
  log: either(
    ofFloatsOrDecimals('pg log10'),
    form([decimal, decimal], ({ exprs }, ...args) =>
      exprs.call('pg decimal', [exprs.call('pg log', args, DOUBLE)], NUMERIC),
    ),
  ),
  log10: ofFloatsOrDecimals('pg log10'),
  mod: (args, context) =>
    args.length === 2 ? arithmetic('%', args[0]!, args[1]!, context) : undefined,
  pow: ofFloatsOrDecimals('pg power', 2),
  power: ofFloatsOrDecimals('pg power', 2),
  round: either(
    whole('round', 'pg round even'),
    withPlaces('round', 'pg round', 'pg round integer'),
  ),
  sign: whole('sign'),
  sqrt: ofFloatsOrDecimals('pg sqrt'),
  trunc: either(whole('truncate', 'pg trunc'), withPlaces('truncate')),
  width_bucket: form([number, number, number, integer], ({ exprs }, ...args) =>
    exprs.call('pg width_bucket', args, INT),
  ),
};
