/** `integral(field, unit)`: the area under the lines between consecutive points. Pure. */
import { unitArgument } from '../functions.ts';
import type { Call } from '../syntax.ts';
import { perWindow, wholeRange } from './aggregates.ts';
import { hasAny } from './condition.ts';
import { filtered, over, type Rows, type Scope } from './rows.ts';
import { SECOND } from './timeline.ts';
import type { Value } from './values.ts';

/** The area under the line from value `a` to value `b`, which is `length` ticks long, in its first `part` ticks. */
function area(a: string, b: string, length: string, part: string): string {
  return `(${a} + (${b} - ${a}) * ${part} / ${length} / 2) * ${part}`;
}

/**
 * A segment that crosses a window's end counts for that window up to the end, and for the next
 * point's window after it. Nothing is filled.
 */
export function integralRows(call: Call, input: Rows, scope: Scope): Rows {
  const { windows, query, tick } = scope;
  const ticksPerUnit = Number(unitArgument(call) ?? SECOND) / Number(tick);
  const { time } = input;
  const value = `cast(${input.values[0]!.sql} as double)`;
  const inOrder = over(input, `order by ${time}`);
  const parts = [value, `lag(${value}) ${inOrder}`, `(${time} - lag(${time}) ${inOrder})`];
  if (windows !== undefined) {
    const end = windows.endSql(time);
    parts.push(
      `(${time} - lag(${end}) ${inOrder})`,
      `lead(${value}) ${inOrder}`,
      `(lead(${time}) ${inOrder} - ${time})`,
      `(${end} - ${time})`,
    );
  }
  const rows = query.step({
    ...filtered(input, hasAny(input.values)),
    values: parts.map((sql): Value => ({ sql, kind: 'float' })),
  });
  const [own, before, since, sinceEnd, next, until, untilEnd] = rows.values.map(({ sql }) => sql);
  const total = (sql: string): Value[] => [
    { sql: `(sum(${sql}) / ${ticksPerUnit})`, kind: 'float' },
  ];
  const whole = `(${own} + ${before}) / 2 * ${since}`;
  if (windows === undefined) {
    const sums = wholeRange({ ...rows, values: total(`coalesce(${whole}, 0)`) }, undefined, scope);
    return filtered(sums, hasAny(sums.values));
  }
  const incoming = `case when ${sinceEnd} >= 0 then ${area(own!, before!, since!, sinceEnd!)} else coalesce(${whole}, 0) end`;
  const outgoing = `case when ${until} >= ${untilEnd} then ${area(own!, next!, until!, untilEnd!)} else 0 end`;
  // As in InfluxDB, a last point on the start of a window only ends the window before it.
  const opensNothing = `${next} is null and ${rows.time} = ${windows.startSql(rows.time)}`;
  return perWindow(
    { ...filtered(rows, `not (${opensNothing})`), values: total(`${incoming} + ${outgoing}`) },
    { ...scope, fill: 'none' },
  );
}
