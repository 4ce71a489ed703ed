/** The condition of a statement that chooses series by their tags, as SQL in dialect 3. Pure. */
import { printName } from '@tdnode/sql';
import { conditionSql } from './compile/condition.ts';
import { storedValue } from './compile/select.ts';
import { NULL } from './compile/values.ts';
import type { Measurement } from './measurements.ts';
import { namesOfSchema, storedExpression } from './names.ts';
import { withinPolicy } from './policy.ts';
import { InfluxQueryError } from './query-error.ts';
import type { QuerySession } from './session.ts';
import type { Expression } from './syntax.ts';

/** Throws InfluxQueryError if the condition names a field, or still has times. */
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
      const tag = schema.tags.find((one) => one.name === name);
      if (tag !== undefined) return storedValue(tag, printName(name), true);
      if (cast === 'tag' || !fields.has(name)) return NULL;
      throw new InfluxQueryError(`fields not supported in this WHERE clause: ${name}`);
    },
    within() {
      throw new InfluxQueryError('time conditions can only be joined by AND here');
    },
  });
}
