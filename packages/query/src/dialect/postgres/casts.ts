/** Casts. Their types have TDnode's names, except `timestamp` and those that TDnode lacks. */
import { SqlType, TaosError, invalidOperation, isStringType, ticksPerSecond } from '@tdnode/common';
import type { Cast } from '@tdnode/sql';
import type { BindContext } from '../../bind/context.ts';
import type { Expr } from '../../logical/expr.ts';
import { castType } from '../../scalar/cast.ts';
import type { ValueType } from '../../scalar/scalar-function.ts';
import {
  BIGINT,
  DATE,
  INT,
  INTERVAL,
  LOCAL_TIMESTAMP,
  NUMERIC,
  TIME,
  TIMESTAMP,
  typeOf,
} from '../../scalar/value-types.ts';
import { coerced, labelled } from './coercion.ts';
import { POSTGRES_FUNCTIONS } from './functions.ts';
import { asAnyNumber, untypedText } from './literals.ts';
import { OID, TEXT, WHOLE_NUMERIC, categoryOf, isWhole } from './type-rules.ts';

const OWN_TYPES: ReadonlyMap<string, ValueType> = new Map(
  Object.entries({
    date: DATE,
    interval: INTERVAL,
    numeric: NUMERIC,
    oid: OID,
    text: TEXT,
    time: TIME,
    timestamp: LOCAL_TIMESTAMP,
    timestamptz: TIMESTAMP,
  }),
);
const MICROSECOND_DIGITS = 6;

/** The type that a cast names, without its length. Throws TaosError if there is none. */
export function typeNamed(name: string): ValueType {
  const type = OWN_TYPES.get(name) ?? castType(name, undefined, TEXT);
  if (type !== undefined) return type;
  throw invalidOperation('invalid parameters', `cast to ${name} is not supported`);
}

/** `coerced`, whose error points at the cast's operand. */
export function coercedBy(
  { operand }: Cast,
  value: Expr,
  type: ValueType,
  context: BindContext,
): Expr {
  try {
    return coerced(value, type, context);
  } catch (error) {
    throw error instanceof TaosError ? Object.assign(error, { position: operand.start }) : error;
  }
}

/** Applies a cast to its bound operand. */
export function castTo(cast: Cast, value: Expr, context: BindContext): Expr {
  const { type: name, length } = cast;
  const { exprs } = context;
  const type = typeNamed(name);
  if (type === NUMERIC) return toNumeric(value, length, context);
  // `binary` is TDnode's own type, which takes bytes as they are.
  const keepsBytes = type.type === SqlType.BINARY && categoryOf(value) === 'bytes';
  const result = keepsBytes ? value : coercedBy(cast, value, type, context);
  if (length === undefined && type.type !== SqlType.BINARY) return result;
  if (type === TIME)
    return exprs.call('round', [result, exprs.constant(length! - MICROSECOND_DIGITS, INT)], TIME);
  if (type.type === SqlType.TIMESTAMP) return withSecondDigits(result, length!, context);
  const cut = isStringType(type.type) ? castType(name, length, result) : undefined;
  if (cut === undefined)
    throw invalidOperation('invalid parameters', `cast to ${name}(${length}) is not supported`);
  return exprs.call('cast', [result], cut);
}

function toNumeric(written: Expr, scale: number | undefined, context: BindContext): Expr {
  const { exprs } = context;
  // A double would round such a long integer.
  const isLong = Math.abs(Number(untypedText(written))) > Number.MAX_SAFE_INTEGER;
  const value = isLong ? asAnyNumber(written, context) : written;
  if (isWhole(value))
    return value.type === SqlType.UBIGINT ? value : labelled(value, WHOLE_NUMERIC, exprs);
  const numeric = coerced(written, NUMERIC, context);
  if (scale === undefined) return numeric;
  const args = [numeric, exprs.constant(scale, INT)];
  return POSTGRES_FUNCTIONS.get('round')?.(args, context) ?? exprs.call('round', args);
}

/** Rounds a time to so many digits of a second. */
function withSecondDigits(time: Expr, digits: number, { exprs }: BindContext): Expr {
  const unit = ticksPerSecond(exprs.precision) / 10 ** digits;
  if (unit <= 1 || digits >= MICROSECOND_DIGITS) return time;
  const raised = exprs.call('+', [time, exprs.constant(unit / 2, BIGINT)]);
  return exprs.call('time_bucket', [exprs.constant(unit, BIGINT), raised], typeOf(time), 'UTC');
}
