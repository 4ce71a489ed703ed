/** The condition of a statement that chooses series by their tags, as SQL in dialect 3. Pure. */
import { qualifiedName } from '@tdnode/coordinator';
import { printName } from '@tdnode/sql';
import { conditionSql } from './compile/condition.ts';
import { tagValue } from './compile/stored-values.ts';
import type { Measurement } from './measurements.ts';
import { namesOfSchema, shownName, storedExpression } from './names.ts';
import { withinPolicy } from './policy.ts';
import { InfluxQueryError } from './query-error.ts';
import type { QuerySession } from './session.ts';
import type { Expression } from './syntax.ts';

/** Throws InfluxQueryError if the condition names a field or the column of times, or still has times. */
export function tagConditionSql(
  where: Expression | undefined,
  { table: { name: measurement, schema }, policy }: Measurement,
  { nowMs, patterns }: QuerySession,
): string {
  const { fields, tags } = namesOfSchema(schema);
  const stored = where && storedExpression(where, { fields: new Map(), tags });
  return conditionSql(withinPolicy(stored, policy, schema), {
    measurement,
    clock: { nowMs, zone: undefined },
    patterns,
    resolve({ name, cast }) {
      const isTag =
        cast === 'tag' || (cast !== 'field' && schema.tags.some((tag) => tag.name === name));
      // Read as a tag that no series has, such a name would make `!=` true for all of them.
      if (
        !isTag &&
        (cast === 'field' || fields.has(name) || fields.has(qualifiedName(name, 'field')))
      )
        throw new InfluxQueryError(`fields not supported in this WHERE clause: ${shownName(name)}`);
      if (!isTag && name === schema.columns[0]!.name)
        throw new InfluxQueryError(
          `${name} is not a tag; the timestamp is called time in InfluxQL`,
        );
      return tagValue(name, schema, (tag) => printName(tag.name));
    },
    within() {
      throw new InfluxQueryError('time conditions can only be joined by AND here');
    },
  });
}
