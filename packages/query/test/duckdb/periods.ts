/** Selects that the planner answers by the order of time: joins on ranges, and `distinct on` the newest row. */
import { conjunction, respelled } from './rewrites.ts';
import { list, sql, typed, type Dice, type Maker, type Query, type Sql } from './sql.ts';
import { direction } from './window-functions.ts';

type Select = Sql & Pick<Query, 'columns' | 'orderedBy'>;

const TABLES = ['sa', 'sb', 'sc', 'sc', 'sc0', 'na', 'na', 'nb', 'nd', 'n1', 'ne'];
const JOINS = [
  ['inner', 'inner'],
  ['left', 'right'],
  ['full', 'full'],
] as const;

function duration(dice: Dice): Sql {
  const seconds = dice.pick([0, 20, 60, 400]);
  return { td: `${seconds}s`, duck: `interval ${seconds} second` };
}

/** `w` is NULL in some rows, and unrelated to `ts`, so periods are open, nested and reversed. */
function timeOf(dice: Dice, table: string): Sql {
  const column = sql`${table}.${dice.pick(['ts', 'w'])}`;
  return dice.chance(0.3) ? sql`${column} ${dice.pick(['+', '-'])} ${duration(dice)}` : column;
}

function inOrder(dice: Dice, earlier: Sql, later: Sql): Sql {
  const equal = dice.pick(['', '=']);
  const test = dice.pick([sql`${earlier} <${equal} ${later}`, sql`${later} >${equal} ${earlier}`]);
  return dice.chance(0.25) ? sql`(${test} or ${dice.pick([earlier, later])} is null)` : test;
}

function range(dice: Dice): Sql {
  const [point, period] = dice.shuffled(['a', 'b']) as [string, string];
  const [time, start, end] = [timeOf(dice, point), timeOf(dice, period), timeOf(dice, period)];
  const difference = sql`(${time}) - (${start})`;
  const near = duration(dice);
  const bounds = dice.pick([
    [sql`${time} between ${start} and ${end}`],
    [inOrder(dice, start, time), inOrder(dice, time, end)],
    [inOrder(dice, start, time), inOrder(dice, time, end)],
    [inOrder(dice, start, timeOf(dice, point)), inOrder(dice, time, end)],
    [sql`${difference} between ${near} and ${duration(dice)}`],
    [
      {
        td: sql`abs(${difference}) <= ${near}`.td,
        duck: sql`${difference} between -${near} and ${near}`.duck,
      },
    ],
  ]);
  const others = dice.several(0, 1, () => sql`${dice.pick(['a.k = b.k', 'a.i < b.i', 'b.b'])}`);
  return conjunction(dice, [...bounds, ...others]);
}

function rangeJoin(dice: Dice): Select {
  const [a, b] = [`${dice.pick(TABLES)} a`, `${dice.pick(TABLES)} b`];
  const on = range(dice);
  const time = typed('time', sql`a.ts`);
  if (dice.chance(0.3)) {
    const value = dice.pick([
      typed('bool', sql`exists (select 1 from ${b} where ${on})`),
      typed('int', sql`(select sum(b.i) from ${b} where ${on})`),
    ]);
    return { ...sql`select ${time}, ${value} from ${a}`, columns: [time, value], orderedBy: [] };
  }
  const [kind, mirrored] = dice.pick(JOINS);
  const from = respelled(sql`${a} ${kind} join ${b}`, `${b} ${mirrored} join ${a}`);
  const columns = [time, typed('int', sql`count(*)`), typed('int', sql`sum(b.i)`)];
  const text = sql`select ${list(columns)} from ${from} on ${on} group by a.ts`;
  return { ...text, columns, orderedBy: [] };
}

function distinctOn(dice: Dice): Select {
  const table = dice.pick(['sa', 'sb', 'sb', 'sc', 'se']);
  const choices = ['g', 'site', 'tbname', 'g > 1', 'k', 's', "date_trunc('minute', ts)"];
  const keys = [...new Set(dice.several(1, 2, () => dice.pick(choices)))].map((key) => sql`${key}`);
  // Only `sb` has no ties in time.
  const ties = table === 'sb' ? [] : [sql`i`, sql`tbname`];
  const order = [...keys, sql`ts`, ...ties].map((key) => sql`${key}${direction(dice)}`);
  const columns = [
    typed('time', sql`ts`),
    typed('int', sql`${dice.pick(['i', 'g', 'n + k'])}`),
    typed('text', sql`${dice.pick(['u', 'site', 'tbname'])}`),
  ];
  const where = dice.pick(['true', 'true', 'i > 2', 'g <> 1', "ts < '2021-01-01 00:00:00'"]);
  const from = respelled(sql`${table}`, `(select *, tbname from ${table})`);
  const text = sql`select distinct on (${list(keys)}) ${list(columns)} from ${from} where ${where} order by ${list(order)}`;
  return { ...text, columns, orderedBy: [] };
}

/** A select of dialect 3. */
export function periodSelect({ dice }: Maker): Select {
  return dice.chance(0.65) ? rangeJoin(dice) : distinctOn(dice);
}
