import type { Measurement } from './measurements.ts';
import { namesOfSchema, shownName } from './names.ts';
import { InfluxQueryError } from './query-error.ts';
import type { Expression } from './syntax.ts';

/**
 * Throws InfluxQueryError if the condition of a delete compares two names, of which one is in none of
 * its measurements. That is a value without its single quotes: `job != "node"` would remove the series
 * that it was written to keep.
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
  const pending = [where];
  for (let part = pending.pop(); part !== undefined; part = pending.pop()) {
    if (part.kind !== 'binary') continue;
    const { operator, left, right } = part;
    pending.push(left, right);
    if (left.kind !== 'reference' || right.kind !== 'reference') continue;
    const unknown = [right.name, left.name].find((name) => !known.has(name));
    if (unknown === undefined) continue;
    throw new InfluxQueryError(
      `${left.name} ${operator} ${right.name} compares two tags, and there is no tag ${unknown}; put a value in single quotes: '${unknown}'`,
    );
  }
}
