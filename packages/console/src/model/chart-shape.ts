/**
 * Chooses the chart for a result: a single number is shown as such, a timestamp with numeric columns
 * as lines, split by the key columns, and other numbers as bars. Long lines are downsampled without
 * losing peaks or gaps. Pure.
 */
import { barsOf, type Bars } from './bar-shape.ts';
import { keysOf } from './chart-keys.ts';
import type { Column, Table } from './table.ts';
import type { TimeSpan } from './time-range.ts';

/** `null` interrupts a line. `undefined` does not: only other lines have a row at that time. */
export type Value = number | null | undefined;

/** A line, with one value for each time of the chart. */
export interface Line {
  readonly name: string;
  /** The result column that its values come from. */
  readonly column: string;
  readonly values: readonly Value[];
}

/** Lines over a common time axis. */
export interface Lines {
  readonly kind: 'lines';
  readonly time: Column;
  /** Unix time in ms of the first row. */
  readonly origin: number;
  /** Milliseconds since `origin`, ascending. Unix time would be too coarse for nanoseconds. */
  readonly times: readonly number[];
  /** A row for each time, except for those that mark a gap or an end of the span. */
  readonly rowAt: ReadonlyMap<number, number>;
  readonly lines: readonly Line[];
  /** The number of lines beyond `MAX_LINES`. */
  readonly omitted: number;
  /** Rows that are not drawn because an earlier row has the same keys and time. */
  readonly hiddenRows: number;
}

export type Shape =
  | { readonly kind: 'number'; readonly name: string; readonly text: string }
  | Bars
  | Lines;

/** Rows with equal keys, in time order. */
interface Group {
  readonly name: string;
  readonly rows: number[];
}

const MAX_LINES = 16;
/** More points than a screen has pixel columns add nothing. */
const BUCKETS = 2000;
/** A pause of more than this many median steps is a gap. Of random arrivals, 0.1 % are that late. */
const GAP_STEPS = 10;
/** The same for a regular line: two rows are missing. Jitter alone can leave one window empty. */
const REGULAR_GAP_STEPS = 2.5;
/** A line is regular if this share of its steps differs from their median by at most `JITTER` of it. */
const REGULAR_SHARE = 2 / 3;
const JITTER = 0.25;
const NANOS_PER_MS = 1e6;

/** The kind of chart that fits a result's columns; it reads no rows. One row is worth a chart only within a span. */
export function chartKindOf({ columns, rows }: Table, span?: TimeSpan): Shape['kind'] | undefined {
  if (!columns.some(({ kind }) => kind === 'number')) return undefined;
  if (rows === 1 && columns.length === 1) return 'number';
  if (!columns.some(({ kind }) => kind === 'time'))
    return rows > 1 && columns.length > 1 ? 'bars' : undefined;
  const minRows = span === undefined ? 2 : 1;
  return rows >= minRows ? 'lines' : undefined;
}

/** Returns the chart for a result, or undefined if none fits. Its times cover the rows and `span`. */
export function shapeOf(
  table: Table,
  keys: readonly number[] = keysOf(table),
  span?: TimeSpan,
): Shape | undefined {
  const { columns, rows } = table;
  const chart = chartKindOf(table, span);
  if (chart === 'number')
    return { kind: chart, name: columns[0]!.name, text: columns[0]!.textAt(0) || 'NULL' };
  if (chart === 'bars') return barsOf(table, keys);
  const numbers = columns.filter(({ kind }, i) => kind === 'number' && !keys.includes(i));
  if (chart === undefined || numbers.length === 0) return undefined;
  const time = columns.find(({ kind }) => kind === 'time')!;
  const groups = groupsOf(
    time,
    keys.map((key) => columns[key]!),
    rows,
  );
  return groups.length === 0 ? undefined : linesOf(time, numbers, groups, span);
}

function keyText(column: Column, row: number): string {
  const text = column.isNull(row) ? 'NULL' : column.textAt(row);
  return column.kind === 'text' ? text : `${column.name}=${text}`;
}

function groupsOf(time: Column, keys: readonly Column[], rows: number): Group[] {
  const groups = new Map<string, Group>();
  for (let row = 0; row < rows; row++) {
    if (time.isNull(row)) continue;
    let id = '';
    for (const key of keys) id += key.isNull(row) ? ',' : JSON.stringify(key.textAt(row));
    if (!groups.has(id))
      groups.set(id, { name: keys.map((key) => keyText(key, row)).join(' '), rows: [] });
    groups.get(id)!.rows.push(row);
  }
  const { numbers, nanos } = time;
  for (const group of groups.values())
    group.rows.sort((a, b) => numbers[a]! - numbers[b]! || (nanos[a] ?? 0) - (nanos[b] ?? 0));
  return [...groups.values()];
}

/** The middle of each long pause between ascending, distinct times. */
function gapsOf(times: readonly number[]): number[] {
  const steps = times.slice(1).map((at, i) => at - times[i]!);
  const median = Float64Array.from(steps).sort()[(steps.length - 1) >> 1] ?? 0;
  const usual = steps.filter((step) => Math.abs(step - median) <= JITTER * median);
  const isRegular = usual.length >= REGULAR_SHARE * steps.length;
  const limit = median * (isRegular ? REGULAR_GAP_STEPS : GAP_STEPS);
  const gaps: number[] = [];
  for (let i = 0; i < steps.length; i++)
    if (steps[i]! > limit) gaps.push(times[i]! + steps[i]! / 2);
  return gaps;
}

function linesOf(
  time: Column,
  numbers: readonly Column[],
  groups: readonly Group[],
  span: TimeSpan | undefined,
): Lines {
  const shown = groups.slice(0, Math.ceil(MAX_LINES / numbers.length));
  const origin = Math.min(...shown.map(({ rows }) => time.numbers[rows[0]!]!));
  const timeOf = (row: number): number =>
    time.numbers[row]! - origin + (time.nanos[row] ?? 0) / NANOS_PER_MS;
  const series = shown.map(({ name, rows: all }) => {
    const rows = all.filter((row, i) => i === 0 || timeOf(row) !== timeOf(all[i - 1]!));
    const own = rows.map(timeOf);
    return { name, rows, own, gaps: gapsOf(own), hidden: all.length - rows.length };
  });
  const sorted = Float64Array.from(series.flatMap(({ own, gaps }) => own.concat(gaps))).sort();
  const times = Array.from(sorted.filter((at, i) => at !== sorted[i - 1]));
  if (span !== undefined) {
    // No line has a value at these times, so silence at either end is drawn as a gap.
    if (span.from - origin < times[0]!) times.unshift(span.from - origin);
    if (span.to - origin > times.at(-1)!) times.push(span.to - origin);
  }
  const lines = series
    .flatMap((one) => numbers.map((column) => ({ ...one, column })))
    .slice(0, MAX_LINES)
    .map(({ name, rows, own, gaps, column }) => {
      let [next, gap] = [0, 0];
      const values = times.map((at): Value => {
        if (at === own[next]) return finite(column.numbers[rows[next++]!]!);
        if (at !== gaps[gap]) return undefined;
        gap++;
        return null;
      });
      const label = numbers.length > 1 || name === '' ? `${name} ${column.name}`.trim() : name;
      return { name: label, column: column.name, values: widenGaps(values) };
    });
  const drawn = downsample(times, lines);
  const kept = new Set(drawn.times);
  const rowAt = new Map(
    series.flatMap(({ rows }) =>
      rows.filter((row) => kept.has(timeOf(row))).map((row) => [timeOf(row), row] as const),
    ),
  );
  const omitted = groups.length * numbers.length - lines.length;
  const hiddenRows = series.reduce((sum, { hidden }) => sum + hidden, 0);
  return { kind: 'lines', time, origin, ...drawn, rowAt, omitted, hiddenRows };
}

function finite(value: number): number | null {
  return Number.isFinite(value) ? value : null;
}

/** Extends each gap, in place, over the times of other lines up to the line's own points. */
function widenGaps(values: Value[]): Value[] {
  for (let i = 0; i < values.length; i++)
    if (values[i] === undefined && (i === 0 || values[i - 1] === null)) values[i] = null;
  for (let i = values.length - 1; i >= 0; i--)
    if (values[i] === undefined && (i === values.length - 1 || values[i + 1] === null))
      values[i] = null;
  return values;
}

/** The indexes of values between two gaps, which a line alone would not show. */
export function isolatedPoints(values: readonly Value[]): number[] {
  const isGap = (i: number): boolean => i < 0 || i >= values.length || values[i] === null;
  return [...values.keys()].filter(
    (i) => typeof values[i] === 'number' && isGap(i - 1) && isGap(i + 1),
  );
}

/** Downsamples by keeping each line's lowest and highest point, and its longest gap, in every bucket. */
export function downsample(
  times: readonly number[],
  lines: readonly Line[],
  buckets = BUCKETS,
): { readonly times: readonly number[]; readonly lines: readonly Line[] } {
  if (times.length <= buckets * 2) return { times, lines };
  const kept = new Set<number>([0, times.length - 1]);
  const size = times.length / buckets;
  const stepTo = (i: number): number => times[i]! - (times[i - 1] ?? times[i]!);
  for (const { values } of lines)
    for (let bucket = 0; bucket < buckets; bucket++) {
      let [low, high, gap] = [-1, -1, -1];
      for (let i = Math.floor(bucket * size); i < Math.floor((bucket + 1) * size); i++) {
        const value = values[i];
        if (value === null && (gap < 0 || stepTo(i) > stepTo(gap))) gap = i;
        if (typeof value !== 'number') continue;
        if (low < 0 || value < values[low]!) low = i;
        if (high < 0 || value > values[high]!) high = i;
      }
      if (low >= 0) kept.add(low).add(high);
      if (gap >= 0) kept.add(gap);
    }
  const indexes = [...kept].sort((a, b) => a - b);
  return {
    times: indexes.map((i) => times[i]!),
    lines: lines.map((line) => ({
      ...line,
      values: widenGaps(indexes.map((i) => line.values[i])),
    })),
  };
}
