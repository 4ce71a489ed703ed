/**
 * Functions that pick points, or distinct values, of each window. Their input has the argument
 * first, and then the values that go with the picked points. Pure.
 */
import { countArgument, numberArgument } from '../functions.ts';
import type { Call } from '../syntax.ts';
import { hasAny } from './condition.ts';
import { columnsSql, filtered, over, partitionBy, type Rows, type Scope } from './rows.ts';
import { timestampSql } from './timeline.ts';

/** `over (…)` for the rows of each window. */
function overWindow(rows: Rows, rest: string, { windows }: Scope): string {
  return over(rows, rest, windows === undefined ? [] : [windows.startSql(rows.time)]);
}

function qualified(rows: Rows, condition: string, { query }: Scope): Rows {
  return query.step(filtered(rows, hasAny([rows.values[0]!])), ` qualify ${condition}`);
}

/**
 * `top` and `bottom`; of equal values the earliest. With tags, as in `top(v, host, 3)`, only the
 * best point of each host counts, and the input has these tags last.
 */
export function extremeRows(call: Call, input: Rows, scope: Scope): Rows {
  const count = countArgument(call);
  const isTop = call.name === 'top';
  const firstTag = input.values.length - (call.args.length - 2);
  const [value, ...beside] = input.values.slice(0, firstTag);
  const rows =
    firstTag === input.values.length
      ? input
      : scope.query.step(
          {
            ...input,
            values: [{ ...value!, sql: `${isTop ? 'max' : 'min'}(${value!.sql})` }, ...beside],
          },
          partitionBy(columnsSql([...input.keys, ...input.values.slice(firstTag)])) +
            (scope.windows?.clause ?? ''),
        );
  const order = `order by ${rows.values[0]!.sql}${isTop ? ' desc' : ''}, ${rows.time}`;
  return qualified(rows, `row_number() ${overWindow(rows, order, scope)} <= ${count}`, scope);
}

/** The point at the nearest rank. */
export function percentileRows(call: Call, rows: Rows, scope: Scope): Rows {
  const rank = `row_number() ${overWindow(rows, `order by ${rows.values[0]!.sql}, ${rows.time}`, scope)}`;
  const count = `count(*) ${overWindow(rows, '', scope)}`;
  return qualified(
    rows,
    `${rank} = floor(${count} * (${numberArgument(call)}) / 100 + 0.5)`,
    scope,
  );
}

/** Evenly spaced points: any choice is a valid sample, and this one is deterministic. */
export function sampleRows(call: Call, rows: Rows, scope: Scope): Rows {
  const number = `row_number() ${overWindow(rows, `order by ${rows.time}`, scope)}`;
  const count = `count(*) ${overWindow(rows, '', scope)}`;
  const pickedUpTo = (row: string): string =>
    `ceil(${row} * ${countArgument(call)}.0 / ${count} - 0.5)`;
  return qualified(rows, `${pickedUpTo(number)} > ${pickedUpTo(`(${number} - 1)`)}`, scope);
}

/** Each value once, in the order in which the values first appear. */
export function distinctRows(rows: Rows, { query, windows, range, tick }: Scope): Rows {
  const value = rows.values[0]!;
  const fixedTime = windows === undefined ? (range.from ?? 0n) : undefined;
  const groups = query.step(
    {
      ...filtered(rows, hasAny([value])),
      time: fixedTime === undefined ? '_wstart' : timestampSql(fixedTime, tick),
      values: [value, { sql: `first(${rows.time})`, kind: 'integer' }],
      fixedTime,
      hasUniqueTimes: false,
    },
    partitionBy(columnsSql([...rows.keys, value])) + (windows?.clause ?? ''),
  );
  const order = columnsSql(groups.values.toReversed()).join(', ');
  return query.step({ ...groups, values: [groups.values[0]!] }, ` order by ${order}`);
}
