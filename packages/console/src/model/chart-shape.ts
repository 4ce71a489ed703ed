/**
 * Chooses the chart for a result: a single number is shown as such, and a timestamp with numeric
 * columns as lines, split by the string columns. Long lines are downsampled without losing peaks.
 * Pure.
 */
import type { Column, Table } from './table.ts';

/** A line; `null` where it has no value. */
export interface Line {
  readonly name: string;
  /** The result column that its values come from. */
  readonly column: string;
  readonly values: readonly (number | null)[];
}

export type Shape =
  | { readonly kind: 'number'; readonly name: string; readonly text: string }
  | {
      readonly kind: 'lines';
      /** Unix time in seconds, ascending. */
      readonly times: readonly number[];
      readonly lines: readonly Line[];
      /** Nonzero if lines beyond `MAX_LINES` were left out; counts their values. */
      readonly omitted: number;
    };

const MAX_LINES = 16;
/** More points than a screen has pixel columns add nothing. */
const BUCKETS = 2000;
const BOOL = 1;
const MS = 1000;

/** Returns the chart for a result, or undefined if none fits. */
export function shapeOf({ columns, rows }: Table): Shape | undefined {
  const time = columns.find(({ kind }) => kind === 'time');
  const numbers = columns.filter(({ kind, type }) => kind === 'number' && type !== BOOL);
  if (rows === 1 && columns.length === 1 && numbers.length === 1)
    return { kind: 'number', name: numbers[0]!.name, text: numbers[0]!.textAt(0) || 'NULL' };
  if (time === undefined || numbers.length === 0 || rows < 2) return undefined;
  const texts = columns.filter(({ kind }) => kind === 'text');
  return linesOf(time, numbers, texts, rows);
}

function linesOf(
  time: Column,
  numbers: readonly Column[],
  texts: readonly Column[],
  rows: number,
): Shape {
  const order = Array.from({ length: rows }, (_, row) => row).filter((row) => !time.isNull(row));
  order.sort((a, b) => time.numbers[a]! - time.numbers[b]!);
  const times: number[] = [];
  const lines = new Map<string, { readonly column: string; readonly values: (number | null)[] }>();
  let omitted = 0;
  for (const row of order) {
    const at = time.numbers[row]! / MS;
    if (times.at(-1) !== at) times.push(at);
    const group = texts.map((column) => column.textAt(row)).join(' ');
    for (const column of numbers) {
      const name = [group, ...(numbers.length > 1 || group === '' ? [column.name] : [])]
        .join(' ')
        .trim();
      let values = lines.get(name)?.values;
      if (values === undefined) {
        if (lines.size >= MAX_LINES) {
          omitted++;
          continue;
        }
        values = [];
        lines.set(name, { column: column.name, values });
      }
      while (values.length < times.length - 1) values.push(null);
      const value = column.numbers[row]!;
      values[times.length - 1] = Number.isNaN(value) ? null : value;
    }
  }
  const all = Array.from(lines, ([name, { column, values }]) => {
    while (values.length < times.length) values.push(null);
    return { name, column, values };
  });
  return { kind: 'lines', ...downsample(times, all), omitted };
}

/** Downsamples by keeping each line's lowest and highest point in every bucket. */
export function downsample(
  times: readonly number[],
  lines: readonly Line[],
  buckets = BUCKETS,
): { readonly times: readonly number[]; readonly lines: readonly Line[] } {
  if (times.length <= buckets * 2) return { times, lines };
  const kept = new Set<number>([0, times.length - 1]);
  const size = times.length / buckets;
  for (const { values } of lines)
    for (let bucket = 0; bucket < buckets; bucket++) {
      let [low, high] = [-1, -1];
      for (let i = Math.floor(bucket * size); i < Math.floor((bucket + 1) * size); i++) {
        const value = values[i] ?? null;
        if (value === null) continue;
        if (low < 0 || value < values[low]!) low = i;
        if (high < 0 || value > values[high]!) high = i;
      }
      if (low >= 0) kept.add(low).add(high);
    }
  const indexes = [...kept].sort((a, b) => a - b);
  return {
    times: indexes.map((i) => times[i]!),
    lines: lines.map((line) => ({ ...line, values: indexes.map((i) => line.values[i]!) })),
  };
}
