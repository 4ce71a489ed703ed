/** Random pivots. The rewritten form spells out their filtered aggregates. */
import { aggregateCall } from './aggregates.ts';
import { COLUMNS, TAGS, TEXTS, timeText } from './data.ts';
import { condition, plainSite } from './expressions.ts';
import { respelled } from './rewrites.ts';
import { clause, list, sql, typed } from './sql.ts';
import type { Dice, Maker, Query, Sql, Type, Value } from './sql.ts';
import { direction } from './window-functions.ts';

const value = (type: Type, td: string, duck = td): Value => ({ type, td, duck });

const STORED = [
  value('time', 'ts'),
  ...[...COLUMNS, ...TAGS].map(({ type, name }) => value(type, name)),
];
const SUBJECTS = ['site', 'site', 'g', 'g', 'tbname', 's', 'k', 'w'];
const KEYS = [
  value('int', 'g'),
  value('text', 'site'),
  value('text', 'tbname'),
  value('text', 'u'),
  value('time', 'ts'),
  value('time', 'time_bucket(5m, ts)', 'time_bucket(interval 5 minute, ts)'),
  value('time', 'time_bucket(1d, ts)', 'time_bucket(interval 1 day, ts)'),
];
const CALLS = [
  value('int', 'count(*)'),
  value('int', 'count(distinct s)'),
  value('float', 'median(d)'),
];
/** For a table without ties in time. */
const EDGES = [
  value('int', 'first(i)', 'arg_min(i, ts)'),
  value('text', 'last(u)', 'arg_max(u, ts)'),
  value('int', 'last_row(n)', 'arg_max_null(n, ts)'),
  value('time', 'last_row(w)', 'arg_max_null(w, ts)'),
];
/** Enough for the planner to group by any subject. */
const MANY = 20;

interface Listed {
  readonly subject: string;
  readonly values: readonly string[];
}

/** A select of dialect 3. */
export function pivotSelect(maker: Maker): Sql & Pick<Query, 'columns' | 'orderedBy'> {
  const { dice } = maker;
  const site = plainSite(maker, STORED);
  const table = dice.pick(['sa', 'sa', 'sa', 'sb', 'sb', 'sb', 'sc', 'se']);
  const subjects = new Set(dice.several(1, dice.chance(0.2) ? 2 : 1, () => dice.pick(SUBJECTS)));
  const lists = [...subjects].map((subject, at) => listOf(dice, subject, table, at === 0));
  const keys = [...new Set(dice.several(1, 2, () => dice.pick(KEYS)))];
  const drawn = dice.several(1, 2, () => {
    if (table === 'sb' && dice.chance(0.5)) return dice.pick(EDGES);
    return dice.chance(0.2) ? dice.pick(CALLS) : aggregateCall(site, false);
  });
  // DuckDB refuses two equal aggregates.
  const calls = [...new Map(drawn.map((call) => [call.duck, call])).values()];
  const where = clause('where', dice.chance(0.3) ? [condition(site, 0)] : []);
  const limit = dice.chance(0.15) ? ' limit 1000' : '';
  const source =
    where.td + limit === '' ? table : `(select *, tbname from ${table}${where.td}${limit})`;

  const names = keys.map((_, at) => sql`k${at}`);
  const named = list(keys.map((key, at) => sql`${key} as ${names[at]!}`));
  const values = lists.map((one) => `${one.subject} in (${one.values.join(', ')})`).join(' ');
  const head = sql`pivot (${list(calls.map((call, at) => sql`${call} as c${at}`))} for ${values}`;
  const pivot = {
    td: `* from ${source} ${head.td} group by ${named.td})`,
    duck: `* from (select *, ${named.duck} from ${table}${where.duck}) ${head.duck} group by ${list(names).duck})`,
  };
  const cells = filtersOf(lists).flatMap((filter) =>
    calls.map((call) => typed(call.type, sql`${call} filter (where ${filter})`)),
  );
  const spelled = sql`${named}, ${list(cells)} from ${source} group by ${list(keys)}`;
  const order = dice.chance(0.5) ? names.map((name) => sql`${name}${direction(dice)}`) : [];
  const top = order.length > 0 && dice.chance(0.4) ? ` limit ${dice.between(1, 5)}` : '';
  return {
    ...sql`select ${respelled(pivot, spelled.td)}${clause('order by', order)}${top}`,
    columns: [...keys, ...cells],
    orderedBy: order.map((_, at) => at),
  };
}

function listOf(dice: Dice, subject: string, table: string, mayBeLong: boolean): Listed {
  const texts = [...new Set(TEXTS)];
  const literalAt = (at: number): string => {
    if (subject === 'tbname') return `'${table}${at}'`;
    if (subject === 'w') return timeText(20 * at);
    return subject === 'g' || subject === 'k' ? String(at - 2) : `'${texts[at] ?? `x${at}`}'`;
  };
  const isLong = mayBeLong && dice.chance(0.5);
  const all = Array.from({ length: isLong ? MANY : texts.length }, (_, at) => literalAt(at));
  const values = dice.shuffled(all).slice(0, isLong ? MANY - 4 : dice.between(1, 4));
  return { subject, values: dice.chance(0.15) ? [...values, 'null'] : values };
}

/** The condition of each combination of values. */
function filtersOf(lists: readonly Listed[]): string[] {
  return lists
    .map(({ subject, values }) =>
      values.map((one) => `${subject} ${one === 'null' ? 'is' : '='} ${one}`),
    )
    .reduce((firsts, seconds) => firsts.flatMap((a) => seconds.map((b) => `${a} and ${b}`)));
}
