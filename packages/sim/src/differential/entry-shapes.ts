/** Random SELECTs of multi-row functions and `elapsed`, each with its expected result. */
import { whereOf } from './filter.ts';
import { below, oneOf, type Row } from './sample.ts';
import { sorted, sourceOf, ticks, type Case, type Subject } from './source.ts';

const EDGES = [-20, -3.5, 0, 7, 20];

/** `histogram`. A value on an edge belongs to the bin below it. */
export function histogramCase(subject: Subject): Case {
  const { name, filter, rows } = sourceOf(subject);
  const values = rows.flatMap(({ i }) => i ?? []);
  return {
    sql: `select histogram(i, 'user_input', '[${EDGES.join()}]', 0) from ${name}${whereOf(filter)}`,
    rows:
      rows.length === 0
        ? []
        : EDGES.slice(1).map((upper, at) => {
            const lower = EDGES[at]!;
            const count = values.filter((value) => value > lower && value <= upper).length;
            return [`{"lower_bin":${lower}, "upper_bin":${upper}, "count":${count}}`];
          }),
    isOrdered: true,
  };
}

/** `elapsed`, in ticks and in a unit. */
export function elapsedCase(subject: Subject): Case {
  const { sample } = subject;
  const { name, filter, rows } = sourceOf(subject, true);
  const [first, last] = [rows[0], rows.at(-1)];
  const span = first === undefined ? 0 : Number(last!.ts - first.ts);
  return {
    sql: `select elapsed(ts), elapsed(ts, ${ticks(sample, sample.step)}) from ${name}${whereOf(filter)}`,
    rows: first === undefined ? [] : [[span, span / Number(sample.step)]],
    isOrdered: true,
  };
}

type Entry = readonly [ts: bigint, value: number | null];

/** `tail`, `unique`, and a `sample` large enough to return all rows. */
export function someRows(subject: Subject): Case {
  const { random } = subject;
  const { name, filter, rows } = sourceOf(subject, true);
  const known = sorted(rows).filter(({ i }) => i !== null);
  const [count, skipped] = [1 + below(random, 6), below(random, 3)];
  const entry = ({ ts, i }: Row): Entry => [ts, i];
  const call = oneOf<{ readonly sql: string; readonly of: () => readonly Entry[] }>(random, [
    {
      sql: `tail(i, ${count}, ${skipped})`,
      of: () =>
        rows
          .slice(0, rows.length - skipped)
          .slice(-count)
          .map(entry),
    },
    {
      sql: 'unique(i)',
      of: () =>
        known.filter(({ i }, at) => known.findIndex((other) => other.i === i) === at).map(entry),
    },
    { sql: 'sample(i, 1000)', of: () => known.map(entry) },
  ]);
  return {
    sql: `select ${call.sql} from ${name}${whereOf(filter)}`,
    rows: call.of(),
    isOrdered: true,
  };
}
