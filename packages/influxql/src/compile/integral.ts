/** `integral(field, unit)`: the area under the lines between consecutive points. Pure. */
import { unitArgument } from '../functions.ts';
import type { Call } from '../syntax.ts';
import { perWindow, wholeRange } from './aggregates.ts';
import { hasAny } from './condition.ts';
import { filtered, over, type Rows, type Scope } from './rows.ts';
import { SECOND, type Windows } from './timeline.ts';
import type { Value } from './values.ts';

/** The area under the line from value `a` to value `b`, which is `length` ticks long, in its first `part` ticks. */
function area(a: string, b: string, length: string, part: string): string {
  return `(${a} + (${b} - ${a}) * ${part} / ${length} / 2) * ${part}`;
}

/** The integral of each series, or of each of its windows. Nothing is filled. */
export function integralRows(call: Call, input: Rows, scope: Scope): Rows {
  const { windows, tick } = scope;
  const ticksPerUnit = Number(unitArgument(call) ?? SECOND) / Number(tick);
  const { rows, share } =
    windows === undefined ? sharesOfRange(input, scope) : sharesOfWindows(input, windows, scope);
  const total: Rows = {
    ...rows,
    values: [{ sql: `(sum(${share}) / ${ticksPerUnit})`, kind: 'float' }],
  };
  if (windows !== undefined) return perWindow(total, { ...scope, fill: 'none' });
  const sums = wholeRange(total, undefined, scope);
  return filtered(sums, hasAny(sums.values));
}

/** The points, and the SQL of the area that each adds. */
interface Shares {
  readonly rows: Rows;
  readonly share: string;
}

/** The SQL of a point's value, and of the value and distance of the point before it. */
type Segment = Record<'value' | 'previous' | 'sincePrevious', string>;

function incomingSegment(input: Rows): Segment {
  const { time } = input;
  const inOrder = over(input, `order by ${time}`);
  const value = `cast(${input.values[0]!.sql} as double)`;
  return {
    value,
    previous: `lag(${value}) ${inOrder}`,
    sincePrevious: `(${time} - lag(${time}) ${inOrder})`,
  };
}

/** The first point has no segment, and adds 0. */
function wholeArea({ value, previous, sincePrevious }: Segment): string {
  return `coalesce((${value} + ${previous}) / 2 * ${sincePrevious}, 0)`;
}

function sharesOfRange(input: Rows, scope: Scope): Shares {
  const { rows, columns } = computed(input, incomingSegment(input), scope);
  return { rows, share: wholeArea(columns) };
}

/**
 * A segment that crosses a window's end counts for that window up to the end, and for the next
 * point's window after it.
 */
function sharesOfWindows(input: Rows, windows: Windows, scope: Scope): Shares {
  const { time } = input;
  const inOrder = over(input, `order by ${time}`);
  const end = windows.endSql(time);
  const segment = incomingSegment(input);
  const expressions = {
    ...segment,
    sincePreviousEnd: `(${time} - lag(${end}) ${inOrder})`,
    next: `lead(${segment.value}) ${inOrder}`,
    untilNext: `(lead(${time}) ${inOrder} - ${time})`,
    untilEnd: `(${end} - ${time})`,
  };
  const { rows, columns } = computed(input, expressions, scope);
  const { value, previous, sincePrevious, sincePreviousEnd, next, untilNext, untilEnd } = columns;

  const entering = area(value, previous, sincePrevious, sincePreviousEnd);
  const leaving = area(value, next, untilNext, untilEnd);
  const incoming = `case when ${sincePreviousEnd} >= 0 then ${entering} else ${wholeArea(columns)} end`;
  const outgoing = `case when ${untilNext} >= ${untilEnd} then ${leaving} else 0 end`;
  // As in InfluxDB, a last point on the start of a window only ends the window before it.
  const opensNothing = `${next} is null and ${rows.time} = ${windows.startSql(rows.time)}`;
  return { rows: filtered(rows, `not (${opensNothing})`), share: `${incoming} + ${outgoing}` };
}

/** Adds a step that computes the expressions for each point, and returns their columns by name. */
function computed<Name extends string>(
  input: Rows,
  expressions: Record<Name, string>,
  { query }: Scope,
): { readonly rows: Rows; readonly columns: Record<Name, string> } {
  const names = Object.keys(expressions) as Name[];
  const values = names.map((name): Value => ({ sql: expressions[name], kind: 'float' }));
  const rows = query.step({ ...filtered(input, hasAny(input.values)), values });
  const columns = { ...expressions };
  for (const [i, name] of names.entries()) columns[name] = rows.values[i]!.sql;
  return { rows, columns };
}
