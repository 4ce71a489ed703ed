/** All scalar functions and operators by name. */
import { asDouble, cast, lenientCast, storedCast } from './cast.ts';
import { choose } from './choices.ts';
import { comparisons } from './comparisons.ts';
import { conditionals } from './conditionals.ts';
import { dateParts } from './date-parts.ts';
import { integerOperators } from './integers.ts';
import { withJson } from './json-comparisons.ts';
import { jsonFunctions } from './json.ts';
import { labelValue } from './label-value.ts';
import { mathematics } from './mathematics.ts';
import { packingFunctions } from './packing.ts';
import { checkedArithmetic } from './postgres/checked-arithmetic.ts';
import { exactLike } from './postgres/exact-like.ts';
import { intervalFunctions } from './postgres/interval-functions.ts';
import { postgresNumberFunctions } from './postgres/number-functions.ts';
import { numberToChar } from './postgres/number-to-char.ts';
import { readStrings } from './postgres/read-value.ts';
import { postgresRegexes } from './postgres/regexes.ts';
import { postgresStrings } from './postgres/strings.ts';
import { timeArithmetic } from './postgres/time-arithmetic.ts';
import { timeToChar } from './postgres/time-to-char.ts';
import { writeValues } from './postgres/write-value.ts';
import { rand } from './rand.ts';
import { regexpMatches } from './re2.ts';
import type { ScalarFunction } from './scalar-function.ts';
import { substrings } from './substrings.ts';
import { arithmeticOperators } from './arithmetic-operators.ts';
import { textConstruction } from './text-construction.ts';
import { texts } from './texts.ts';
import { timeBuckets } from './time-buckets.ts';
import { times } from './times.ts';
import { toChar } from './to-char.ts';
import { toTimestamp } from './to-timestamp.ts';

/** Every function and operator. */
export const allScalars: readonly ScalarFunction[] = [
  ...mathematics,
  rand,
  ...texts,
  ...substrings,
  ...textConstruction,
  ...times,
  ...dateParts,
  ...timeBuckets,
  toChar,
  toTimestamp,
  ...conditionals,
  cast,
  lenientCast,
  asDouble,
  storedCast,
  choose,
  regexpMatches,
  ...comparisons.map(withJson),
  ...jsonFunctions,
  labelValue,
  ...arithmeticOperators,
  ...integerOperators,
  ...packingFunctions,
  ...checkedArithmetic,
  ...intervalFunctions,
  ...timeArithmetic,
  ...postgresNumberFunctions,
  ...postgresRegexes,
  ...postgresStrings,
  numberToChar,
  timeToChar,
  exactLike,
  readStrings,
  writeValues,
];
const byName = new Map<string, ScalarFunction>(
  allScalars.flatMap((one) =>
    [one.name, ...(one.aliases ?? [])].map((name) => [name, one] as const),
  ),
);

/** The functions that have an entry in the SQL reference, sorted by name. */
export const scalarFunctions: readonly ScalarFunction[] = allScalars
  .filter(({ doc }) => doc !== undefined)
  .sort((a, b) => (a.name < b.name ? -1 : 1));

/** The definition for a name or alias; undefined if it is unknown. */
export function findScalar(name: string): ScalarFunction | undefined {
  return byName.get(name);
}
