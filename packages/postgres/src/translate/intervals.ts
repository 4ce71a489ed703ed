/** Translates PostgreSQL's intervals to durations. */
import { durationOfText, type DurationLiteral, type Expression, type Span } from '@tdnode/sql';
import { binary, invalidInput, requireText } from './nodes.ts';
import type { Scope } from './scope.ts';

/** One term of an interval. */
interface Term {
  readonly duration: DurationLiteral;
  readonly isNegative: boolean;
}

const MAX_LENGTH = 128;
const TERM = /\s*([+-]?)(?:(\d+):(\d\d?)(?::([\d.]+))?|([\d.]+)\s*([a-z]*))\s*/giy;

/** Whether an untranslated expression is a duration or a cast to `interval`. */
export function isInterval(expression: Expression): boolean {
  return (
    expression.kind === 'duration' || (expression.kind === 'cast' && expression.type === 'interval')
  );
}

/** The text of such an expression. */
export function intervalText(interval: Expression, scope: Scope): string | null {
  if (interval.kind === 'duration') return `${interval.amount}${interval.unit}`;
  if (interval.kind === 'cast' && isInterval(interval))
    return intervalText(interval.operand, scope);
  return requireText(scope.translate(interval), 'a cast to interval');
}

/** Reads such as `1 mon -2 days 03:04:05.6`. Adjacent terms are added if one unit can hold their sum. */
function termsOf(text: string, { start, end }: Span): Term[] {
  const invalid = (): Error =>
    invalidInput({ value: text, start }, "interval, such as '1 day 02:30'");
  const parts = text.length > MAX_LENGTH ? [] : [...text.matchAll(TERM)];
  if (parts.length === 0 || parts.map(([all]) => all).join('') !== text) throw invalid();
  const terms: Term[] = [];
  for (const [i, [, sign, hours, minutes, seconds = '0', amount, unit]] of parts.entries()) {
    const bareUnit = i === parts.length - 1 ? 's' : parts[i + 1]![2] === undefined ? '' : 'd';
    const written =
      hours === undefined
        ? `${amount} ${unit === '' ? bareUnit : unit}`
        : `${hours}h ${minutes}m ${seconds}s`;
    const own = durationOfText(written);
    if (own === undefined) throw invalid();
    if (own.amount === 0 && (terms.length > 0 || i < parts.length - 1)) continue;
    const isNegative = sign === '-';
    const last = terms.at(-1);
    const sum = last?.isNegative === isNegative ? sumOf(last.duration, own) : undefined;
    if (sum !== undefined) terms.pop();
    terms.push({ duration: { kind: 'duration', ...(sum ?? own), start, end }, isNegative });
  }
  return terms;
}

type Duration = Pick<DurationLiteral, 'amount' | 'unit'>;

function sumOf(a: Duration, b: Duration): Duration | undefined {
  if (a.unit === 'y' && b.unit === 'n') return { amount: a.amount * 12 + b.amount, unit: 'n' };
  return durationOfText(`${a.amount}${a.unit} ${b.amount}${b.unit}`);
}

/** `time + interval` or `time - interval`, term by term, since months have no fixed length. */
export function shiftedBy(time: Expression, op: '+' | '-', text: string, span: Span): Expression {
  return added(time, termsOf(text, span), op === '-');
}

/** An interval by itself. */
export function intervalValue(text: string, span: Span): Expression {
  const [first, ...others] = termsOf(text, span);
  const { duration, isNegative } = first!;
  const { start, end } = span;
  return added(
    isNegative ? { kind: 'unary', op: '-', operand: duration, start, end } : duration,
    others,
    false,
  );
}

function added(base: Expression, terms: readonly Term[], isSubtracted: boolean): Expression {
  return terms.reduce(
    (sum, { duration, isNegative }) =>
      binary(isNegative === isSubtracted ? '+' : '-', sum, duration),
    base,
  );
}
