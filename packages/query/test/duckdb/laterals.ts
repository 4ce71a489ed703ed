/** Lateral subqueries: the newest rows, the nearest rows, or aggregates for each row of a small table. */
import { list, sql, values, type Dice, type Maker, type Query, type Sql } from './sql.ts';

type Result = Pick<Query, 'columns' | 'orderedBy'> & Sql;

const KEYS = ['r.g = e.k', 'r.site = e.s', 'r.k = e.k', 'e.i = r.g + 1', 'r.g = e.k and r.b = e.b'];
const OTHER_LINKS = ['r.i < e.i', 'r.g <> e.k', 'e.b', '(r.g = e.k or r.i = e.i)'];
const FILTERS = ['r.i > 1', 'r.d is not null', 'r.g in (select k from nb)'];

/** A select of dialect 3. */
export function lateralSelect({ dice }: Maker): Result {
  const isLeft = dice.chance(0.5);
  const { subquery, takesCondition } = dice.either(
    () => firstRows(dice, isLeft),
    () => firstRows(dice, isLeft),
    () => aggregates(dice),
    () => ({
      subquery: sql`select r.i x, coalesce(r.k, 7) y, r.ts t from sa r where ${conditions(dice)}`,
      takesCondition: true,
    }),
  );
  const on = (takesCondition || !isLeft) && dice.chance(0.3) ? 'l.x >= e.k' : 'true';
  const joined = isLeft
    ? sql` left join lateral (${subquery}) l on ${on}`
    : dice.either(
        () => sql` join lateral (${subquery}) l on ${on}`,
        () => sql`, lateral (${subquery}) l`,
        () => sql` cross join lateral (${subquery}) l`,
      );
  const columns = [...values('time', 'e.ts', 'l.t'), ...values('int', 'e.k', 'l.x', 'l.y')];
  const where = dice.pick(['', '', ' where e.k = 1', ' where l.y > 1', ' where l.t is null']);
  const small = dice.pick(['na', 'na', 'nb', 'nd', 'n1', 'ne', 'sa']);
  return {
    ...sql`select ${list(columns)} from ${small} e${joined}${where}`,
    columns,
    orderedBy: [],
  };
}

interface Lateral {
  readonly subquery: Sql;
  /** Whether a left join of it may have a condition. */
  readonly takesCondition: boolean;
}

function conditions(dice: Dice, links = [...KEYS, ...OTHER_LINKS]): string {
  return [dice.pick(links), ...dice.several(0, 1, () => dice.pick(FILTERS))].join(' and ');
}

/** Only `sb` has no ties in time. In `sd`, a site is one table. */
function firstRows(dice: Dice, isLeft: boolean): Lateral {
  const isBySite = dice.chance(0.3);
  const hasKeysOnly = isBySite || dice.chance(0.6);
  const links = isBySite ? ['r.site = e.s'] : hasKeysOnly ? KEYS : OTHER_LINKS;
  const time = dice.pick(['', '', '', 'r.ts <= e.ts', 'e.ts > r.ts', 'r.ts >= e.ts', 'r.ts > e.w']);
  const where = [conditions(dice, links), time].filter(Boolean).join(' and ');
  const isKeyed = hasKeysOnly && time === '';
  const order = dice.pick(['r.ts desc', 'r.ts desc', 'r.ts', 'r.i nulls last, r.ts desc']);
  const offset = (isKeyed || !isLeft) && dice.chance(0.2) ? ' offset 1' : '';
  const table = isBySite ? 'sd' : 'sb';
  const otherwise = dice.pick(['7', '7', 'e.k']);
  return {
    subquery: sql`select r.i x, coalesce(r.k, ${otherwise}) y, r.ts t from ${table} r where ${where} order by ${order} limit ${dice.between(1, 3)}${offset}`,
    takesCondition: isKeyed && otherwise === '7',
  };
}

function aggregates(dice: Dice): Lateral {
  const hasKeysOnly = dice.chance(0.6);
  const where = conditions(dice, hasKeysOnly ? KEYS : OTHER_LINKS);
  const rest = hasKeysOnly ? dice.pick(['', '', ' having count(*) > 3', ' group by r.b']) : '';
  const otherwise = dice.pick(['7', '7', 'e.k']);
  return {
    subquery: sql`select count(*) x, coalesce(sum(r.i), ${otherwise}) y, max(r.ts) t from sa r where ${where}${rest}`,
    takesCondition: rest.includes('group by') && otherwise === '7',
  };
}
