/** Spells what `release-0.3.ts` binds in dialect 3, so that dnodes of that release can run a stored statement. */
import { invalidOperation, type TimeZone } from '@tdnode/common';
import { build, type Binary, type Cast, type Expression } from '@tdnode/sql';
import { readInterval } from '../../scalar/postgres/read-interval.ts';
import { readValue } from '../../scalar/postgres/read-value.ts';
import { US_PER_DAY, type Interval } from '../../types/interval.ts';
import { typeNamed } from './casts.ts';
import { isDate, isDateArithmetic } from './release-0.3.ts';

const NS_PER_SECOND = 1_000_000_000n;
const DAY = build.duration(1, 'd');
const HALF_DAY = build.duration(12, 'h');
const TIME_TYPES: ReadonlySet<string> = new Set(['date', 'timestamp', 'timestamptz']);

/** Rewrites the expressions in any part of a syntax tree. Throws TaosError for an invalid literal. */
export function inDialect3<T>(tree: T, zone: TimeZone): T {
  if (typeof tree !== 'object' || tree === null) return tree;
  if (Array.isArray(tree)) return tree.map((item: unknown) => inDialect3(item, zone)) as T;
  const spelled = spelling(tree as unknown as Expression, zone);
  if (spelled !== undefined) return spelled as T;
  const members = Object.entries(tree).map(([key, value]) => [
    key,
    inDialect3(value as unknown, zone),
  ]);
  return Object.fromEntries(members) as T;
}

/** Undefined if the node itself can stay. */
function spelling(node: Expression, zone: TimeZone): Expression | undefined {
  if (node.kind === 'binary') return ofArithmetic(node, zone);
  return node.kind === 'cast' && node.isTry !== true ? ofCast(node, zone) : undefined;
}

function ofArithmetic(node: Binary, zone: TimeZone): Expression | undefined {
  const { op, left, right } = node;
  if (isDateArithmetic(node)) {
    // Without its type, it could be days or a time.
    if (op === '-' && !isDate(right) && right.kind !== 'number')
      throw invalidOperation(
        'invalid parameters',
        'during an upgrade, only a number or a date can be subtracted from a date',
      );
    const [a, b] = [inDialect3(left, zone), inDialect3(right, zone)];
    // A day has 23 to 25 hours. So a difference is rounded to whole days, and a moved date is read
    // at noon.
    if (isDate(right)) {
      const days = build.binary(build.binary(a, op, b), '/', DAY);
      return build.cast(build.call('round', days), 'int');
    }
    const midnight = build.binary(a, op, build.binary(b, '*', DAY));
    return build.call('date', build.binary(midnight, '+', HALF_DAY));
  }
  const interval = op === '+' || op === '-' ? writtenInterval(right) : undefined;
  if (interval === undefined || interval.months === 0) return undefined;
  const isForward = op === '+' ? interval.months > 0 : interval.months < 0;
  const months = build.duration(Math.abs(interval.months), 'n');
  const moved = build.binary(inDialect3(left, zone), isForward ? '+' : '-', months);
  return build.binary(moved, op, durationOf(interval));
}

function ofCast(cast: Cast, zone: TimeZone): Expression | undefined {
  const { type, length, operand } = cast;
  if (type === 'numeric') {
    const number = build.binary(inDialect3(operand, zone), '+', build.integer(0));
    return length === undefined ? number : build.call('round', number, build.integer(length));
  }
  const interval = writtenInterval(cast);
  if (interval?.months === 0) return durationOf(interval);
  if (operand.kind !== 'string' || (type !== 'bool' && !TIME_TYPES.has(type))) return undefined;
  // Dialect 3 reads these alike, also for years that nanoseconds cannot hold.
  if (/^\d{4}-\d\d-\d\d(?: \d\d:\d\d:\d\d)?$/.test(operand.value)) return undefined;
  const value = readValue(operand.value, typeNamed(type), {
    precision: 'ns',
    zone,
    isAsIn03: true,
  });
  return type === 'bool'
    ? build.bool(Boolean(value))
    : build.cast(build.string(utcText(BigInt(value as number | bigint))), 'timestamp');
}

function writtenInterval(node: Expression): Interval | undefined {
  if (node.kind !== 'cast' || node.type !== 'interval' || node.operand.kind !== 'string')
    return undefined;
  return readInterval(node.operand.value);
}

/** Without its months. */
function durationOf({ days, micros }: Interval): Expression {
  if (micros === 0) return build.duration(days, 'd');
  const length = days * US_PER_DAY + micros;
  return length % 1000 === 0 ? build.duration(length / 1000, 'a') : build.duration(length, 'u');
}

function utcText(ns: bigint): string {
  const fraction = ((ns % NS_PER_SECOND) + NS_PER_SECOND) % NS_PER_SECOND;
  const second = new Date(Number((ns - fraction) / NS_PER_SECOND) * 1000).toISOString();
  return `${second.slice(0, 10)} ${second.slice(11, 19)}.${String(fraction).padStart(9, '0')}+00`;
}
