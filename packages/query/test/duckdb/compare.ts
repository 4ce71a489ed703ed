/** Compares two results of a query: as multisets of rows, and in the order that the query specifies. */
import { isExact, type Query } from './sql.ts';

/** Booleans are 0 and 1, and times are ms. */
export type Row = readonly (number | string | null)[];

/** REST prints nine decimals of a DOUBLE, so a long fraction is rounded even if it is exact. */
function isClose(a: Row[number] | undefined, b: Row[number] | undefined): boolean {
  return typeof a === 'number' && typeof b === 'number'
    ? Math.abs(a - b) <= 1e-6 * Math.max(1, Math.abs(b))
    : a === b;
}

/** Describes how `actual` differs from `expected`, or returns undefined if they match. */
export function difference(
  { columns, orderedBy }: Pick<Query, 'columns' | 'orderedBy'>,
  actual: readonly Row[],
  expected: readonly Row[],
): string | undefined {
  const isFraction = columns.map((column) => !isExact(column) || column.type === 'float');
  const isSame = (a: Row, b: Row, at: number): boolean =>
    isFraction[at] ? isClose(a[at], b[at]) : a[at] === b[at];
  const keyOf = (row: Row): string => JSON.stringify(row.filter((_, at) => !isFraction[at]));
  const missing = new Map<string, Row[]>();
  for (const row of expected) {
    const key = keyOf(row);
    if (missing.get(key)?.push(row) === undefined) missing.set(key, [row]);
  }
  const extra = actual.filter((row) => {
    const candidates = missing.get(keyOf(row)) ?? [];
    const found = candidates.findIndex((other) => other.every((_, at) => isSame(row, other, at)));
    if (found >= 0) candidates.splice(found, 1);
    return found < 0;
  });
  const some = (rows: readonly Row[]): string =>
    `${rows.length} ${JSON.stringify(rows.slice(0, 4))}`;
  if (extra.length > 0 || actual.length !== expected.length)
    return `of ${expected.length} rows, missing ${some([...missing.values()].flat())}, extra ${some(extra)}`;
  const place = actual.findIndex(
    (row, i) => !orderedBy.every((at) => isSame(row, expected[i]!, at)),
  );
  return place < 0
    ? undefined
    : `row ${place} is ${JSON.stringify(actual[place])}, not ${JSON.stringify(expected[place])}`;
}
