/** Random window clauses of TDnode, and the standard SQL that means the same. */
import { BEGIN_MS } from './data.ts';
import { condition, expression, type Site } from './expressions.ts';
import { isColumn } from './joins.ts';
import { clause, list, sql, type Dice, type Sql, type Value } from './sql.ts';
import type { TimeRange } from './time-ranges.ts';

/** A sliding window; all values are in ms. */
export interface Interval {
  readonly width: number;
  readonly step: number;
  readonly offset: number;
}

export interface TimeWindow {
  readonly td: string;
  /** For DuckDB: the rows of a `from` clause, once for each window that they are in, with its number or start as `id`. */
  readonly numbered: (rows: string) => string;
  readonly interval?: Interval;
}

export function intervalWindow(dice: Dice, time: Value, id: string): TimeWindow {
  const width = dice.pick([40, 60, 120, 300, 420]) * 1000;
  const step = dice.chance(0.3) ? width / dice.pick([2, 4, 1.25]) : width;
  const offset = dice.chance(0.2) ? 7000 : 0;
  const ms = `epoch_ms(${time.duck})`;
  const first = `((${ms} - ${offset + width}) // ${step} + 1) * ${step} + ${offset}`;
  return {
    td: ` interval(${width / 1000}s${offset > 0 ? `, ${offset}a` : ''})${step < width ? ` sliding(${step / 1000}s)` : ''}`,
    numbered: (rows) =>
      `(select *, unnest(range(${first}, ${ms} + 1, ${step})) as ${id} from ${rows})`,
    interval: { width, step, offset },
  };
}

/** A session window, if the time is a column; or, if the rows of a group have different times, also a state, count or event window. */
export function rowWindow(
  site: Site,
  time: Value,
  keys: readonly Value[],
  id: string,
  hasUniqueTimes: boolean,
): TimeWindow {
  const { dice } = site.maker;
  const over = (more: readonly Sql[] = [], frame = ''): string =>
    `over (${clause('partition by', [...keys, ...more]).duck} order by ${time.duck}${frame})`;
  const runs = (starts: string, rows: string): string =>
    `(select *, count(*) filter (where ${id}_starts) ${over()} as ${id} from (select *, ${starts} as ${id}_starts from ${rows}))`;
  const kind = dice.pick([
    ...(isColumn(time) ? ['session'] : []),
    ...(hasUniqueTimes ? ['state', 'count', 'event'] : []),
  ]);
  if (kind === 'session') {
    const gap = dice.pick([20, 40, 100]);
    const starts = `${time.duck} > lag(${time.duck}) ${over()} + interval ${gap} second`;
    return { td: ` session(${time.td}, ${gap}s)`, numbered: (rows) => runs(starts, rows) };
  }
  if (kind === 'state') {
    const { td, duck } = expression(site, dice.pick(['int', 'bool', 'text']), dice.between(0, 1));
    return {
      td: ` state_window(${td})`,
      numbered: (rows) =>
        runs(`${duck} <> lag(${duck}) ${over()}`, `(from ${rows} where ${duck} is not null)`),
    };
  }
  if (kind === 'count') {
    const size = dice.between(1, 5);
    const step = dice.chance(0.5) ? size : dice.between(1, size);
    const ids = `range(greatest(0, floor((${id}_row - ${size}) / ${step})::bigint + 1), ${id}_row // ${step} + 1)`;
    return {
      td: ` count_window(${size}, ${step})`,
      numbered: (rows) =>
        `(select *, unnest(${ids}) as ${id} from (select *, row_number() ${over()} - 1 as ${id}_row from ${rows}))`,
    };
  }
  // Each closing row ends a run of rows, whose window begins at the first opening row.
  const [opens, closes] = [condition(site, 0), condition(site, 0)];
  const stretch = `count(case when ${closes.duck} then 1 end) ${over([], ' rows between unbounded preceding and 1 preceding')}`;
  const isOpen = `bool_or(${opens.duck}) ${over([sql`${id}`])}`;
  const isClosed = `bool_or(${closes.duck}) over (partition by ${list([...keys, sql`${id}`]).duck})`;
  return {
    td: ` event_window start with ${opens.td} end with ${closes.td}`,
    numbered: (rows) =>
      `(from (select *, ${stretch} as ${id} from ${rows}) qualify ${isOpen} and ${isClosed})`,
  };
}

export interface Fill {
  readonly td: string;
  readonly mode: string;
  /** For DuckDB: adds the missing windows to rows with the columns `keys`, `id` and `values`. */
  readonly filled: (groups: string, keys: readonly Value[], values: readonly Value[]) => string;
}

export function fillClause(
  dice: Dice,
  { from, to }: TimeRange,
  { width, step, offset }: Interval,
  id: string,
): Fill {
  const mode = dice.pick(['null', 'prev', 'next', 'linear', 'value']);
  const first = (Math.floor((BEGIN_MS + from * 1000 - offset - width) / step) + 1) * step + offset;
  const filled: Fill['filled'] = (groups, keys, values) => {
    const nearest = (value: string, side: 'prev' | 'next'): string =>
      `last_value(${value} ignore nulls) over (${clause('partition by', keys).duck} order by ${id}${side === 'next' ? ' desc' : ''})`;
    const valueOf = ({ duck }: Value): string => {
      if (mode === 'null') return duck;
      if (mode === 'value') return `coalesce(${duck}, 3)`;
      if (mode === 'prev' || mode === 'next') return nearest(duck, mode);
      const point = `case when ${duck} is not null then {x: ${id}, y: ${duck}} end`;
      const [a, b] = [`(${nearest(point, 'prev')})`, `(${nearest(point, 'next')})`];
      return `case when ${duck} is not null then ${duck} else ${a}.y + (${b}.y - ${a}.y) * (${id} - ${a}.x) / (${b}.x - ${a}.x) end`;
    };
    const grid = `(select distinct ${list([...keys, sql`1`]).duck} from ${id}_groups) cross join range(${first}, ${BEGIN_MS + to * 1000}, ${step}) ${id}_starts(${id})`;
    const found = `(select ${[...keys.map(({ duck }) => `${duck} as ${duck}_own`), `${id} as ${id}_own`, list(values).duck].join(', ')} from ${id}_groups)`;
    const on = [...keys.map(({ duck }) => duck), id].map(
      (name) => `${name} is not distinct from ${name}_own`,
    );
    const items = [
      ...keys.map(({ duck }) => duck),
      id,
      ...values.map((value) => `${valueOf(value)} as ${value.duck}`),
    ];
    return `(with ${id}_groups as ${groups} select ${items.join(', ')} from ${grid} left join ${found} on ${on.join(' and ')})`;
  };
  return {
    td: ` fill(${mode === 'value' ? 'value, 3' : mode})`,
    mode,
    filled,
  };
}
