/** Conditions that the planner treats by their size or their form: lists, subqueries in `on`, and many tables. */
import { list, sql, values, type Dice, type Maker, type Query, type Sql } from './sql.ts';

type Result = Pick<Query, 'columns' | 'orderedBy'> & Sql;

/** A select of dialect 3. */
export function linkSelect({ dice }: Maker): Result {
  return dice.pick([subqueryInOn, subqueryInOn, manyTables, longCondition, asofByDifference])(dice);
}

function counts(calls: readonly string[], from: Sql | string): Result {
  const columns = values('int', ...calls);
  return { ...sql`select ${list(columns)} from ${from}`, columns, orderedBy: [] };
}

/** DuckDB takes no subquery of both sides in an outer join, so it gets a list as a value. */
function subqueryInOn(dice: Dice): Result {
  const operand = dice.pick(['r.g', 'r.i', 'e.i', 'r.d', 'r.i + e.i']);
  const rows = `from ${dice.pick(['nb', 'na', 'sc', 'ne'])} where ${dice.pick(['k > 1', 'true'])}`;
  const not = dice.pick(['', '', 'not ']);
  const anyIs = (test: string): string =>
    `(len(list_filter((select coalesce(list(k), []) ${rows}), lambda v: ${test})) > 0)`;
  const test = {
    td: `${operand} ${not}in (select k ${rows})`,
    duck: `${not}(case when ${anyIs(`v = ${operand}`)} then true when not ${anyIs(`(v = ${operand}) is null`)} then false end)`,
  };
  const side = dice.pick(['left', 'left', 'right', 'full']);
  return counts(
    ['count(*)', 'count(r.ts)', 'count(e.ts)', 'sum(r.i)'],
    sql`na e ${side} join sa r on r.k = e.k and ${test}`,
  );
}

/** Tables in any order, of which only the conditions tell how to join them. */
function manyTables(dice: Dice): Result {
  const small = dice
    .several(2, 3, () => dice.pick(['nb', 'nd', 'n1']))
    .map((one, i) => `${one} t${i}`);
  const links = small.flatMap((_, i) =>
    dice.chance(0.15)
      ? []
      : `t${i}.i ${dice.pick(['=', '=', '<'])} r.${dice.pick(['i', 'k', 'g'])}`,
  );
  const hasOuter = dice.chance(0.4);
  if (hasOuter) small[1] += ' left join na o on o.k = t1.k';
  const tables = dice.chance(0.5) ? [...small, 'sa r'] : dice.shuffled([...small, 'sa r']);
  return counts(
    ['count(*)', 'sum(r.n)', 'sum(t0.n)', ...(hasOuter ? ['count(o.ts)'] : [])],
    `${tables.join(', ')} where ${[...links, 'true'].join(' and ')}`,
  );
}

function longCondition(dice: Dice): Result {
  const subject = dice.pick(['g', 'i', 'g + 1']);
  const numbers = dice.several(2, dice.pick([5, 80]), () => dice.between(-2, 200));
  const condition = dice.pick([
    `${subject} in (${numbers.join(', ')})`,
    numbers.map((one) => `${subject} = ${one}`).join(' or '),
    numbers.map((one) => `${subject} <> ${one}`).join(' and '),
    numbers.map((one) => `(${subject} = ${one} and k > ${one % 5})`).join(' or '),
  ]);
  return counts(['count(*)', 'sum(n)'], `${dice.pick(['sa', 'sd'])} where ${condition}`);
}

function asofByDifference(dice: Dice): Result {
  const isBack = dice.chance(0.5);
  const distance = isBack ? 'e.ts - r.ts' : 'r.ts - e.ts';
  const [least, most] = [dice.pick([0, 0, 40]), dice.pick([100, 300])];
  const nearest = `order by r.ts${isBack ? ' desc' : ''} limit 1`;
  const join = {
    td: `asof join sb r on ${distance} between ${least}s and ${most}s`,
    duck: `join lateral (from sb r where ${distance} between interval ${least} second and interval ${most} second ${nearest}) r on true`,
  };
  return counts(['count(r.ts)', 'sum(r.i * e.i)'], sql`na e left ${join}`);
}
