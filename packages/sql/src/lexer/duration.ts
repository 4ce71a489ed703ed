/**
 * Converts durations with a fraction (`1.5h`) or in words (`1 day`) to an integer number of one
 * unit, the only form that the planner sees.
 */
import type { DurationUnit } from '../ast/query.ts';

/** Nanoseconds of the units that have a fixed length, longest first. */
const UNITS: readonly (readonly [unit: DurationUnit, nanoseconds: bigint])[] = [
  ['w', 604_800_000_000_000n],
  ['d', 86_400_000_000_000n],
  ['h', 3_600_000_000_000n],
  ['m', 60_000_000_000n],
  ['s', 1_000_000_000n],
  ['a', 1_000_000n],
  ['u', 1000n],
  ['b', 1n],
];

/**
 * The duration in the longest unit, up to its own, that makes the amount an integer. Undefined for
 * months, years and fractions of a nanosecond.
 */
export function integerDuration(
  number: string,
  unit: DurationUnit,
): { readonly amount: number; readonly unit: DurationUnit } | undefined {
  const [whole = '', fraction = ''] = number.split('.');
  const length = UNITS.find(([known]) => known === unit)?.[1];
  const parts = 10n ** BigInt(fraction.length);
  if (length === undefined || (BigInt(whole + fraction) * length) % parts !== 0n) return undefined;
  const nanoseconds = (BigInt(whole + fraction) * length) / parts;
  const [wholeUnit, size] = UNITS.find(([, one]) => one <= length && nanoseconds % one === 0n)!;
  return { amount: Number(nanoseconds / size), unit: wholeUnit };
}

/** The length of a duration in ms; undefined for months and years. */
export function millisecondsOf({ amount, unit }: Duration): number | undefined {
  const nanoseconds = UNITS.find(([known]) => known === unit)?.[1];
  return nanoseconds === undefined ? undefined : (amount * Number(nanoseconds)) / 1e6;
}

const UNIT_WORDS: ReadonlyMap<string, DurationUnit> = new Map(
  Object.entries({
    b: ['b', 'ns', 'nanosecond'],
    u: ['u', 'us', 'microsecond'],
    a: ['a', 'ms', 'millisecond'],
    s: ['s', 'sec', 'second'],
    m: ['m', 'min', 'minute'],
    h: ['h', 'hour'],
    d: ['d', 'day'],
    w: ['w', 'week'],
    n: ['n', 'mon', 'month'],
    y: ['y', 'year'],
  }).flatMap(([unit, words]) =>
    words
      .flatMap((word) => (word.length > 2 ? [word, `${word}s`] : [word]))
      .map((word) => [word, unit as DurationUnit] as const),
  ),
);

/** The unit that a word in lower case names: `h`, `hour`, `hours`. */
export function unitOfWord(word: string): DurationUnit | undefined {
  return UNIT_WORDS.get(word);
}

/**
 * Parses a string such as `10s`, `1.5 hours` or `1 day 2 hours`. Months and years cannot be mixed
 * with other units.
 */
export function durationOfText(text: string): ReturnType<typeof integerDuration> {
  const parts = [...text.toLowerCase().matchAll(/\s*(\d{1,18}(?:\.\d{1,18})?)\s*([a-z]+)\s*/gy)];
  if (parts.reduce((length, [part]) => length + part.length, 0) !== text.length) return undefined;
  let total: ReturnType<typeof integerDuration>;
  for (const [, number = '', word = ''] of parts) {
    const unit = unitOfWord(word);
    if (unit === undefined) return undefined;
    const part = number.includes('.')
      ? integerDuration(number, unit)
      : { amount: Number(number), unit };
    total = part === undefined || total === undefined ? part : sumOf(total, part);
    if (total === undefined) return undefined;
  }
  return total;
}

/** The same, unless it would turn days into hours, which are different things to PostgreSQL. */
export function durationOfInterval(text: string): ReturnType<typeof integerDuration> {
  const duration = durationOfText(text);
  // It also rounds a fraction to microseconds.
  if (duration?.unit === 'b' && text.includes('.')) return undefined;
  const hasDays = /(?<![a-z])[dw]/i.test(text);
  return hasDays && duration?.unit !== 'd' && duration?.unit !== 'w' ? undefined : duration;
}

type Duration = NonNullable<ReturnType<typeof integerDuration>>;

function sumOf(a: Duration, b: Duration): Duration | undefined {
  const [first, second] = [a, b].map(({ unit }) => UNITS.find(([known]) => known === unit)?.[1]);
  if (first === undefined || second === undefined) return undefined;
  const nanoseconds = BigInt(a.amount) * first + BigInt(b.amount) * second;
  return first < second
    ? { amount: Number(nanoseconds / first), unit: a.unit }
    : { amount: Number(nanoseconds / second), unit: b.unit };
}
