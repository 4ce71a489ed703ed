/**
 * Refuses removals that would take the series which their condition was written to keep. A name that
 * a measurement lacks is the empty string, so a slip in it makes `!=` true for every series. Pure.
 */
import { MEASUREMENT_KEY, METRIC_KEY } from './compile/condition.ts';
import type { Measurement } from './measurements.ts';
import { namesOfSchema, shownName } from './names.ts';
import { InfluxQueryError } from './query-error.ts';
import type { Binary, Expression, Reference } from './syntax.ts';

/**
 * Throws InfluxQueryError if the condition compares two names, of which one is in none of its
 * measurements. That is a value without its single quotes, as in `job != "node"`.
 */
export function refuseUnquotedValues(
  where: Expression,
  measurements: readonly Measurement[],
): void {
  const known = new Set<string>();
  for (const { table } of measurements) {
    const { fields, tags } = namesOfSchema(table.schema);
    for (const name of [...fields.keys(), ...tags]) known.add(name).add(shownName(name));
  }
  for (const { operator, left, right } of operationsIn(where)) {
    if (left.kind !== 'reference' || right.kind !== 'reference') continue;
    const unknown = [right.name, left.name].find((name) => !known.has(name));
    if (unknown === undefined) continue;
    throw new InfluxQueryError(
      `${left.name} ${operator} ${right.name} compares two tags, and there is no tag ${unknown}; put a value in single quotes: '${unknown}'`,
    );
  }
}

/**
 * Throws InfluxQueryError if the condition has a name as it may have been sent, while the measurement
 * stores it in another spelling: OTLP's `http.route` is `http_route`, and SQL's `Host` is `host`.
 */
export function refuseOtherSpellings(where: Expression, { table }: Measurement): void {
  const tags = namesOfSchema(table.schema).tags.map(shownName);
  const check = ({ name, cast }: Reference, other: Expression): void => {
    if (tags.includes(name)) return;
    if (name === MEASUREMENT_KEY) checkMeasurement(table.name, tags, other);
    // With the cast, the user insists on this spelling.
    else if (name !== METRIC_KEY && cast !== 'tag') checkTag(table.name, tags, name);
  };
  for (const { left, right } of operationsIn(where)) {
    if (left.kind === 'reference') check(left, right);
    if (right.kind === 'reference') check(right, left);
  }
}

function checkTag(measurement: string, tags: readonly string[], name: string): void {
  const similar = tags.find((tag) => isOtherSpelling(tag, name));
  if (similar === undefined) return;
  throw new InfluxQueryError(
    `${measurement} has no tag ${name}, but has ${similar}; use that name, or write "${name}"::tag if you mean another tag`,
  );
}

function checkMeasurement(measurement: string, tags: readonly string[], other: Expression): void {
  // A metric has this tag if its name is shortened.
  if (tags.includes(METRIC_KEY))
    throw new InfluxQueryError(
      `the whole name of ${measurement} is in its tag ${METRIC_KEY}; use that instead of ${MEASUREMENT_KEY}`,
    );
  if (other.kind === 'string' && isOtherSpelling(measurement, other.text))
    throw new InfluxQueryError(
      `'${other.text}' does not match the measurement ${measurement}; use that name, or list the measurements after from`,
    );
}

/** Whether two names differ, but only in case and in which punctuation they have. */
function isOtherSpelling(a: string, b: string): boolean {
  const plain = (name: string): string => name.toLowerCase().replaceAll(/[^\p{L}\p{N}]+/gu, '_');
  return a !== b && plain(a) === plain(b);
}

function* operationsIn(where: Expression): Generator<Binary> {
  const pending = [where];
  for (let part = pending.pop(); part !== undefined; part = pending.pop()) {
    if (part.kind !== 'binary') continue;
    pending.push(part.left, part.right);
    yield part;
  }
}
