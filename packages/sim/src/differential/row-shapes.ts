/**
 * Random SELECTs that compute a row from each row or its neighbours, each with its expected result.
 */
import { someTime, timeLiteral, whereOf } from './filter.ts';
import { TICKS_PER_MS, below, oneOf, type Row } from './sample.ts';
import { sourceOf, type Case, type Subject } from './source.ts';
import { startOf } from './zone-clock.ts';

type Line = readonly [ts: bigint, value: number | null];

/** Functions of neighbouring rows of one table. */
export function neighbours(subject: Subject): Case {
  const { random, sample } = subject;
  const { name, filter, rows } = sourceOf(subject, true);
  const known = rows.flatMap(({ ts, i }) => (i === null ? [] : [{ ts, i }]));
  const perSecond = Number(TICKS_PER_MS[sample.precision]) * 1000;
  const sumOf = (part: typeof known): number => part.reduce((total, { i }) => total + i, 0);
  const runs = known.map((_, n) => n - known.slice(0, n + 1).findLastIndex(({ i }) => i <= 0));
  const call = oneOf<{ sql: string; of: () => readonly Line[] }>(random, [
    { sql: 'csum(i)', of: () => known.map(({ ts }, n) => [ts, sumOf(known.slice(0, n + 1))]) },
    {
      sql: 'mavg(i, 3)',
      of: () => known.slice(2).map(({ ts }, n) => [ts, sumOf(known.slice(n, n + 3)) / 3]),
    },
    {
      sql: 'derivative(i, 1s, 0)',
      of: () =>
        known.slice(1).map(({ ts, i }, n) => {
          const before = known[n]!;
          return [ts, (i - before.i) / (Number(ts - before.ts) / perSecond)];
        }),
    },
    {
      sql: "statecount(i, 'gt', 0)",
      of: () => known.map(({ ts }, n) => [ts, runs[n] === 0 ? -1 : runs[n]!]),
    },
    {
      sql: "stateduration(i, 'gt', 0)",
      of: () =>
        known.map(({ ts }, n) => [
          ts,
          runs[n] === 0 ? -1 : Number(ts - known[n - runs[n]! + 1]!.ts),
        ]),
    },
  ]);
  return {
    sql: `select ts, ${call.sql} from ${name}${whereOf(filter)}`,
    rows: call.of(),
    isOrdered: true,
  };
}

/** Scalar functions and `case`. */
export function scalars(subject: Subject): Case {
  const { name, filter, rows } = sourceOf(subject, true);
  return {
    sql: `select abs(i), pow(d, 2), concat(s, '-', s), upper(s), case when s = 'a' then i when d > 0 then k end from ${name}${whereOf(filter)}`,
    rows: rows.map(({ i, d, s, k }) => [
      i === null ? null : Math.abs(i),
      d === null ? null : d ** 2,
      s === null ? null : `${s}-${s}`,
      s === null ? null : s.toUpperCase(),
      s === 'a' ? i : d !== null && d > 0 ? k : null,
    ]),
    isOrdered: true,
  };
}

/** Time functions, in the sample's time zone. */
export function timeFunctions(subject: Subject): Case {
  const { random, sample } = subject;
  const { name, filter, rows } = sourceOf(subject, true);
  const perMs = TICKS_PER_MS[sample.precision];
  const other = someTime(random, sample);
  const text = timeLiteral(random, sample, other);
  return {
    sql: `select timetruncate(ts, 1d), timetruncate(ts, 1s), timediff(w, ${text}), cast(w as bigint), to_unixtimestamp(to_iso8601(ts)), ts + 1s from ${name}${whereOf(filter)}`,
    rows: rows.map(({ ts, w }) => [
      BigInt(startOf('d', Number(ts / perMs), sample.zone)) * perMs,
      ts - (ts % (1000n * perMs)),
      w === null ? null : w - other,
      w,
      ts,
      ts + 1000n * perMs,
    ]),
    isOrdered: true,
  };
}

/** `order by` with several keys, where NULL is the smallest value, and `distinct`. */
export function multiKeyOrder(subject: Subject): Case {
  const { random } = subject;
  const { name, filter, rows } = sourceOf(subject);
  const valueOf = ({ i }: Row): number => i ?? -Infinity;
  const isDistinct = below(random, 2) === 0;
  const list = [...rows].sort((a, b) => a.k - b.k || valueOf(b) - valueOf(a) || 0);
  const pairs = list.map(({ k, i }) => [k, i] as const);
  const shown = isDistinct
    ? pairs.filter(([k, i], n) => n === 0 || pairs[n - 1]![0] !== k || pairs[n - 1]![1] !== i)
    : pairs;
  return {
    sql: `select ${isDistinct ? 'distinct ' : ''}k, i from ${name}${whereOf(filter)} order by k, i desc`,
    rows: shown,
    isOrdered: true,
  };
}
