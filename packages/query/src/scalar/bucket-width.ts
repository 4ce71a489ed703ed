/** The width of `time_bucket`, from a number of ticks or a string such as '15 minutes'. */
import type { TagValue } from '@tdnode/common';
import { badArgument, literalText } from './literals.ts';

/** Exactly one of the two is not 0. */
export interface BucketWidth {
  readonly months: number;
  readonly nanoseconds: bigint;
}

const SECOND = 1_000_000_000n;
export const NS_PER_DAY = 86_400n * SECOND;
/** 100,000 years: sums of a width and a time in milliseconds stay exact. */
const MAX_MONTHS = 1_200_000n;
const MAX_NANOSECONDS = 36_500_000n * NS_PER_DAY;

/** The single letters are those of duration literals. */
const UNITS: readonly (readonly [names: RegExp, months: bigint, nanoseconds: bigint])[] = [
  [/^(b|ns|nanoseconds?)$/, 0n, 1n],
  [/^(u|us|microseconds?)$/, 0n, 1000n],
  [/^(a|ms|milliseconds?)$/, 0n, 1_000_000n],
  [/^(s|secs?|seconds?)$/, 0n, SECOND],
  [/^(m|mins?|minutes?)$/, 0n, 60n * SECOND],
  [/^(h|hrs?|hours?)$/, 0n, 3600n * SECOND],
  [/^(d|days?)$/, 0n, NS_PER_DAY],
  [/^(w|weeks?)$/, 0n, 7n * NS_PER_DAY],
  [/^(n|mons?|months?)$/, 1n, 0n],
  [/^quarters?$/, 3n, 0n],
  [/^(y|yrs?|years?)$/, 12n, 0n],
];

/** Reads a width; a number counts ticks of `tickNs` nanoseconds. Throws if it is no valid width. */
export function bucketWidth(value: TagValue, tickNs: bigint): BucketWidth {
  const text = literalText(value);
  const refuse = (reason: string): never => {
    throw badArgument(`the width '${text}' of time_bucket ${reason}`);
  };
  let months = 0n;
  let nanoseconds = 0n;
  if (value instanceof Uint8Array) {
    const terms = text.trim().toLowerCase();
    const term = /(\d{1,20})(?:\.(\d{1,9}))?\s*([a-z]+)\s*/y;
    do {
      const [, whole, fraction = '', name = ''] = term.exec(terms) ?? [];
      const unit = UNITS.find(([names]) => names.test(name));
      if (unit === undefined) return refuse("is not a duration such as '15 minutes' or '1 month'");
      const amount = BigInt(whole! + fraction);
      const scale = 10n ** BigInt(fraction.length);
      if ((amount * (unit[1] + unit[2])) % scale !== 0n)
        refuse('has a fraction of a month or of a nanosecond');
      months += (amount * unit[1]) / scale;
      nanoseconds += (amount * unit[2]) / scale;
    } while (term.lastIndex < terms.length);
  } else if (typeof value === 'bigint' || Number.isInteger(value)) {
    nanoseconds = BigInt(value!) * tickNs;
  } else refuse('is not a whole number of ticks');
  if (months > 0n && nanoseconds > 0n) refuse('mixes months with shorter units');
  if (months + nanoseconds <= 0n) refuse('must be positive');
  if (months > MAX_MONTHS || nanoseconds > MAX_NANOSECONDS) refuse('exceeds 100,000 years');
  if (nanoseconds % tickNs !== 0n) refuse('is not a whole number of ticks');
  return { months: Number(months), nanoseconds };
}
