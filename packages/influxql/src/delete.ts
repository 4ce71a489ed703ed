/** Runs `delete` and `drop series`. */
import type { TableMeta } from '@tdnode/contracts';
import { printLiteral, printTableName } from '@tdnode/sql';
import { contextWith } from '@tdnode/coordinator';
import { allOf, NEVER, whereClause } from './compile/condition.ts';
import { rangeSql, tickOf } from './compile/timeline.ts';
import { measurementsOf } from './measurements.ts';
import { InfluxQueryError } from './query-error.ts';
import { refuseOtherSpellings, refuseUnquotedValues } from './removal-slips.ts';
import type { QuerySession } from './session.ts';
import type { Delete } from './syntax.ts';
import { tagConditionSql } from './tag-condition.ts';
import { splitCondition } from './time-range.ts';

/** The earliest time of InfluxDB, in nanoseconds. */
const EARLIEST = -(2n ** 63n) + 2n;

/** Checks the condition against all measurements before it deletes from any. Throws TaosError and InfluxQueryError. */
export async function runDelete(
  { kind, sources, where, text }: Delete,
  session: QuerySession,
): Promise<void> {
  const { data, nowMs } = session;
  const context = contextWith(session.context, { dialect: 3 });
  const named = sources.filter((source) => source.kind !== 'query');
  if (named.length < sources.length) throw new InfluxQueryError('cannot delete from a subquery');
  const clock = { nowMs, zone: undefined };
  const { range, rest } = splitCondition(where, clock);
  if (kind === 'dropSeries' && (range.from ?? range.to) !== undefined)
    throw new InfluxQueryError("DROP SERIES doesn't support time in WHERE clause");
  // As in InfluxDB, the request's `rp` does not narrow what is deleted.
  const measurements = await measurementsOf(named, { ...session, policy: undefined });
  if (rest !== undefined && measurements.length > 0) refuseUnquotedValues(rest, measurements);
  // SQL's `delete` needs a condition.
  const times = kind === 'delete' ? { ...range, from: range.from ?? EARLIEST } : range;
  const statements = measurements.flatMap((one) => {
    const conditions = [
      tagConditionSql(rest, one, session),
      ...rangeSql('_c0', times, tickOf(one.database.options.precision)),
    ];
    if (allOf(conditions) === NEVER) return [];
    if (rest !== undefined) refuseOtherSpellings(rest, one);
    return statementOf(kind, one.table, conditions);
  });
  await data.executeAsOneChange(statements, text, context);
}

function statementOf(
  kind: Delete['kind'],
  table: TableMeta,
  conditions: readonly string[],
): string {
  if (kind === 'delete' || table.kind === 'normal')
    return `delete from ${printTableName(table)}${whereClause(conditions)}`;
  const { db, name, stableName = name } = table;
  const own =
    table.kind === 'child' ? [`tbname = ${printLiteral({ form: 'string', text: name })}`] : [];
  return `drop tables from ${printTableName({ db, name: stableName })} where ${allOf([...own, ...conditions])}`;
}
