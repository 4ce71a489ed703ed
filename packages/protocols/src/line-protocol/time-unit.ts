/** The unit of a request's timestamps. */
import { BadRequestError } from '../failure.ts';

/** The timestamp units of line protocol. */
export type TimeUnit = 'ns' | 'us' | 'ms' | 's' | 'm' | 'h';

/**
 * InfluxDB's shell sends an empty precision. Microseconds may be spelled with the micro sign or the
 * Greek letter mu.
 */
const SPELLINGS: { readonly [U in TimeUnit]: readonly string[] } = {
  ns: ['', 'n', 'ns'],
  us: ['u', 'us', '\u00b5', '\u00b5s', '\u03bc', '\u03bcs'],
  ms: ['ms'],
  s: ['s'],
  m: ['m'],
  h: ['h'],
};

const units = new Map(
  Object.entries(SPELLINGS).flatMap(([unit, words]) =>
    words.map((word) => [word, unit as TimeUnit] as const),
  ),
);

/** The unit that a `precision` parameter names; throws BadRequestError. */
export function timeUnitOf(precision: string): TimeUnit {
  const unit = units.get(precision) ?? units.get(precision.toLowerCase());
  if (unit !== undefined) return unit;
  throw new BadRequestError(`invalid precision "${precision}" (use ns, us, ms, s, m or h)`);
}
