/** The reference's windows and aggregates, over the rows of one partition in order of time. */
import { DAY, type Row, type Span } from './reference.ts';

export interface Window extends Span {
  readonly rows: readonly Row[];
  /** Default: 1. */
  readonly tickMs?: number;
}

export type Cutter = (rows: readonly Row[]) => Window[];

/** Windows of some days, one beginning each day. */
export function intervals(days: number): Cutter {
  return (rows) => {
    const startsOf = ({ ts }: Row): number[] =>
      Array.from({ length: days }, (_, back) => ts - (ts % DAY) - back * DAY);
    return Array.from(new Set(rows.flatMap(startsOf)), (from) => {
      const to = from + days * DAY - 1;
      return { from, to, rows: rows.filter(({ ts }) => ts >= from && ts <= to) };
    });
  };
}

/** Windows that go on while each row continues the one before it. */
export function runs(continues: (before: Row, row: Row) => boolean): Cutter {
  return (rows) => {
    const groups: Row[][] = [];
    for (const [at, row] of rows.entries()) {
      if (at > 0 && continues(rows[at - 1]!, row)) groups.at(-1)!.push(row);
      else groups.push([row]);
    }
    return groups.map(windowOf);
  };
}

/** Windows from a row that opens to the next that closes. */
export function events(opens: (row: Row) => boolean, closes: (row: Row) => boolean): Cutter {
  return (all) =>
    runs((before) => !closes(before))(all)
      .filter(({ rows }) => rows.some(opens) && closes(rows.at(-1)!))
      .map(({ rows }) => windowOf(rows.slice(rows.findIndex(opens))));
}

function windowOf(rows: readonly Row[]): Window {
  return { from: rows[0]!.ts, to: rows.at(-1)!.ts, rows };
}

/** Every stretch of a window's consecutive rows. */
export function partsOf({ rows }: Window): Window[] {
  return rows.flatMap((_first, from) =>
    rows.slice(from).map((_last, count) => windowOf(rows.slice(from, from + count + 1))),
  );
}

/** The nearest rows on both sides of a span. */
export function neighboursOf({ from, to }: Span, all: readonly Row[]) {
  return { before: all.findLast(({ ts }) => ts < from), after: all.find(({ ts }) => ts > to) };
}

export function sum({ rows }: Window): number {
  return rows.reduce((total, { v }) => total + v, 0);
}

/** NaN if it overflows a BIGINT. */
export function sumOfSquares({ rows }: Window): number {
  const total = rows.reduce((squares, { v }) => squares + v * v, 0);
  return total < 2 ** 63 ? total : NaN;
}

/** A lower reading means that the counter began again at 0. */
export function increase(window: Window, all: readonly Row[]): number {
  const { before = window.rows[0]! } = neighboursOf(window, all);
  return sumOfSteps([before, ...window.rows], (a, b) => (b.v >= a.v ? b.v - a.v : b.v));
}

export function twa(window: Window, all: readonly Row[]): number {
  // Times count from the window's start, since a double cannot hold the microseconds of a date in ms.
  const shifted = (row: Row): Row => ({ ...row, ts: row.ts - window.from });
  const { before, after } = neighboursOf(window, all);
  const points = window.rows.map(shifted);
  if (before !== undefined) points.unshift(between(shifted(before), points[0]!, 0));
  // An interval ends one tick before the next.
  const end = window.to - window.from + 1 - (window.tickMs ?? 1);
  if (after !== undefined) points.push(between(points.at(-1)!, shifted(after), end));
  const length = points.at(-1)!.ts - points[0]!.ts;
  const area = sumOfSteps(points, (a, b) => ((a.v + b.v) / 2) * (b.ts - a.ts));
  return length === 0 ? points[0]!.v : area / length;
}

function between(a: Row, b: Row, ts: number): Row {
  return { ts, v: a.v + ((b.v - a.v) * (ts - a.ts)) / (b.ts - a.ts), spare: null };
}

function sumOfSteps(rows: readonly Row[], step: (a: Row, b: Row) => number): number {
  return rows.slice(1).reduce((total, row, at) => total + step(rows[at]!, row), 0);
}
