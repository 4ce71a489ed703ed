/** Converts the arguments of date and time functions. All of these throw TaosError. */
import type { BindContext } from '../../bind/context.ts';
import type { Expr } from '../../logical/expr.ts';
import { badArgument, literalText } from '../../scalar/literals.ts';
import { US_PER_MINUTE } from '../../types/interval.ts';
import { unitNamed } from '../../scalar/postgres/read-interval.ts';
import { unknownZone, zoneNamed } from '../../scalar/postgres/zones.ts';
import type { ValueType } from '../../scalar/scalar-function.ts';
import { LOCAL_TIMESTAMP, TIMESTAMP } from '../../scalar/value-types.ts';
import { coerced } from './coercion.ts';
import { knownInterval } from './literals.ts';
import { TEXT, categoryOf, isOpen, nameOfType } from './type-rules.ts';

/** A value in a type to which it converts without a cast. */
export function argumentAs(value: Expr, type: ValueType, context: BindContext): Expr {
  if (isOpen(value) || categoryOf(value) === categoryOf(type)) return coerced(value, type, context);
  throw badArgument(
    `an argument of type ${nameOfType(type)} is required, not ${nameOfType(value)}`,
  );
}

/** Times in one type: local if one is local and none an instant. A date alone is an instant. */
export function asTimestamps(values: readonly Expr[], context: BindContext): Expr[] {
  const typed = values.filter((value) => !isOpen(value) && value.logical !== 'date');
  const isLocal = typed.length > 0 && typed.every(({ logical }) => logical === 'timestamp');
  return values.map((value) => argumentAs(value, isLocal ? LOCAL_TIMESTAMP : TIMESTAMP, context));
}

/** The text of an argument that must be constant; undefined for NULL. */
export function constantText(value: Expr, what: string, context: BindContext): string | undefined {
  const text = argumentAs(value, TEXT, context);
  if (text.kind !== 'constant') throw badArgument(`${what} must be a constant`);
  return text.value === null ? undefined : literalText(text.value);
}

/** The name of a unit or a field, in the singular; undefined for NULL. */
export function unitOf(value: Expr, context: BindContext): string | undefined {
  const word = constantText(value, 'the unit', context)?.toLowerCase();
  return word && (unitNamed(word) ?? word);
}

/** TDnode's name of a zone that is given as text, or as an interval east of Greenwich; undefined for NULL. */
export function zoneNameOf(value: Expr, context: BindContext): string | undefined {
  const interval = knownInterval(value);
  const text =
    interval === undefined
      ? constantText(value, 'the time zone', context)
      : offsetWest(interval.length);
  if (text === undefined) return undefined;
  const zone = zoneNamed(text);
  if (zone === undefined) throw unknownZone(text);
  return zone.name;
}

function offsetWest(microsEast: number): string {
  const minutes = Math.abs(microsEast) / US_PER_MINUTE;
  return `${microsEast < 0 ? '+' : '-'}${Math.floor(minutes / 60)}:${String(minutes % 60).padStart(2, '0')}`;
}
