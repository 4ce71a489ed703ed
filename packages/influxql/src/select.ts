/** Runs a select as SQL, one measurement after the other. */
import { timeZone } from '@tdnode/common';
import { contextWith } from '@tdnode/coordinator';
import { compileSelect } from './compile/select.ts';
import { shownName } from './names.ts';
import { measurementsIn, resolveSelect } from './resolve.ts';
import type { SeriesPart } from './results-json.ts';
import { seriesParts } from './series.ts';
import type { QuerySession } from './session.ts';
import type { Select } from './syntax.ts';
import { isTime } from './time-range.ts';

/** The series of the result, as their rows arrive. Throws TaosError and InfluxQueryError. */
export async function* runSelect(
  select: Select,
  session: QuerySession,
): AsyncGenerator<SeriesPart | { readonly warning: string }> {
  const { data, context, nowMs, epoch } = session;
  const zone = select.zone === undefined ? undefined : timeZone(select.zone);
  const resolved = await resolveSelect(select, session);
  if (resolved.columns.length === 0) return;
  const names = [...new Set(measurementsIn(resolved).map(({ table }) => table.name))].sort();
  const time = select.items.find(({ expression }) => isTime(expression))?.alias ?? 'time';
  const columns = [time, ...resolved.columns.map(({ name }) => name)];
  const tags = resolved.groupTags.map(shownName);
  const sqlContext = contextWith(context, {
    dialect: 3,
    isTranslated: true,
    timezone: zone?.name ?? 'UTC',
  });
  let warning: string | undefined;
  for (const name of select.isDescending ? names.reverse() : names) {
    const compiled = compileSelect(resolved, name, { nowMs, zone }, session.patterns);
    if (compiled === undefined) continue;
    const result = await data.query(compiled.sql, sqlContext);
    yield* seriesParts(result, compiled, { name, tags, columns, epoch, zone });
    warning ??= result.warning;
  }
  if (warning !== undefined) yield { warning };
}
