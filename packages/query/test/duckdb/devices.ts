/**
 * Queries that go table by table, so that the vnodes can run most of them: a few stages that keep the
 * devices apart, and then one that brings them together.
 */
import { aggregateCall } from './aggregates.ts';
import { COLUMNS } from './data.ts';
import { anyColumn, condition, plainSite } from './expressions.ts';
import { clause, isExact, list, sql, typed } from './sql.ts';
import type { Maker, Query, Sql, Type, Value } from './sql.ts';
import { timeRange } from './time-ranges.ts';
import { fillClause, intervalWindow } from './time-windows.ts';
import { direction, windowCall } from './window-functions.ts';

/** A `from` clause whose columns have the same names in both systems. */
interface Rows extends Sql {
  readonly columns: readonly Value[];
  /** What tells the devices apart. A tag may be shared by tables, also of different vgroups. */
  readonly device: readonly Value[];
  /** No two rows have the same values in these. */
  readonly key: readonly Value[];
  /** The first column, if it is a time. */
  readonly time: Value | undefined;
}

type Stage = (maker: Maker, rows: Rows) => Rows;
type Result = Sql & Pick<Query, 'columns' | 'orderedBy'>;

const column = (type: Type, name: string): Value => typed(type, sql`${name}`);

const TIME = column('time', 'ts');
const NAME = column('text', 'tbname');
const SITE = column('text', 'site');
const GROUP = column('int', 'g');
const VALUES = COLUMNS.filter(({ type }) => type !== 'time').map(({ type, name }) =>
  column(type, name),
);
const DEVICES = [[NAME], [NAME], [NAME], [SITE], [SITE], [GROUP], [GROUP, SITE], [GROUP, NAME]];
const STAGES: readonly Stage[] = [
  windowed,
  windowed,
  grouped,
  inIntervals,
  limited,
  joined,
  asofJoined,
];

/** A select of dialect 3. */
export function deviceSelect(maker: Maker): Result {
  const { dice } = maker;
  const table = dice.chance(0.1) ? 'sl' : dice.pick(['sd', 'sd', 'sd', 'sa', 'sb', 'sc']);
  const columns = [TIME, NAME, SITE, GROUP, ...dice.shuffled(VALUES).slice(0, 3)];
  let rows: Rows = {
    ...sql`${table}`,
    columns,
    device: dice.pick(DEVICES),
    key: [TIME, NAME],
    time: TIME,
  };
  for (const stage of dice.several(1, 3, () => dice.pick(STAGES)))
    rows = stage(maker, dice.chance(0.25) ? filtered(maker, rows) : rows);
  return dice.pick([total, total, ordered, ordered, plain])(maker, rows);
}

/** Select items for these values, and their columns. */
function named(maker: Maker, values: readonly Value[]): { items: Sql; added: Value[] } {
  const added = values.map(({ type }) => column(type, maker.name('c')));
  const items = values.map(
    (value, at) =>
      sql`(${value})${{ td: '', duck: value.type === 'int' ? '::bigint' : '' }} as ${added[at]!}`,
  );
  return { items: list(items), added };
}

/** A second timestamp would make the time of later stages ambiguous. */
function withoutTimes(make: () => Value): Value {
  const value = make();
  return value.type === 'time' ? withoutTimes(make) : value;
}

function callsOver(maker: Maker, { columns }: Rows): Value[] {
  const site = plainSite(maker, columns);
  const distinct = (): Value => typed('int', sql`count(distinct ${anyColumn(site)})`);
  const number = columns.find(({ type }) => type === 'float');
  return maker.dice.several(1, 2, () => {
    if (maker.dice.chance(0.8)) return withoutTimes(() => aggregateCall(site));
    return number && maker.dice.chance(0.5) ? typed('float', sql`median(${number})`) : distinct();
  });
}

function filtered(maker: Maker, rows: Rows): Rows {
  const test = condition(plainSite(maker, rows.columns), 0);
  return { ...rows, ...sql`(select ${list(rows.columns)} from ${rows} where ${test})` };
}

function windowed(maker: Maker, rows: Rows): Rows {
  const { columns, key, device } = rows;
  const order = key.filter((one) => !device.includes(one));
  const call = (): Value => windowCall(plainSite(maker, columns), order, false, device);
  const { items, added } = named(
    maker,
    maker.dice.several(1, 2, () => withoutTimes(call)),
  );
  return {
    ...rows,
    ...sql`(select ${list(columns)}, ${items} from ${rows})`,
    columns: [...columns, ...added],
  };
}

function grouped(maker: Maker, rows: Rows): Rows {
  const { device, columns } = rows;
  const further = maker.dice.several(0, 1, () =>
    withoutTimes(() => anyColumn(plainSite(maker, columns))),
  );
  const key = [...new Set([...device, ...further])];
  const { items, added } = named(maker, callsOver(maker, rows));
  const text = sql`(select ${list(key)}, ${items} from ${rows} group by ${list(key)})`;
  return { ...text, columns: [...key, ...added], device, key, time: undefined };
}

function inIntervals(maker: Maker, rows: Rows): Rows {
  const { dice } = maker;
  const { device, time } = rows;
  if (time === undefined) return windowed(maker, rows);
  const id = maker.name('w');
  const window = intervalWindow(dice, time, id);
  const range = dice.chance(0.6) ? timeRange(maker, time) : undefined;
  const fill = range && fillClause(dice, range, window.interval!, id);
  const number =
    rows.columns.findLast(({ type }) => type === 'int') ??
    sql`${{ td: 'char_length', duck: 'length' }}(${device[0]!})`;
  const filled =
    fill?.mode === 'linear'
      ? typed('inexact', sql`avg(${number})`)
      : typed('int', sql`sum(${number})`);
  const { items, added } = named(maker, fill ? [filled] : callsOver(maker, rows));
  const start = column('time', maker.name('c'));
  const keys = list(device);
  const input = sql`from ${rows}${clause('where', range?.conditions ?? [], ' and ')}`;
  const groups =
    sql`(select ${keys}, ${items}, ${id} from ${window.numbered(`(${input.duck})`)} group by ${keys}, ${id})`
      .duck;
  return {
    td: sql`(select _wstart as ${start}, ${keys}, ${items} ${input} partition by ${keys} ${window.td}${fill?.td ?? ''})`
      .td,
    duck: sql`(select epoch_ms(${id}) as ${start}, ${keys}, ${list(added)} from ${fill?.filled(groups, device, added) ?? groups})`
      .duck,
    columns: [start, ...device, ...added],
    device,
    key: [start, ...device],
    time: start,
  };
}

/** An order without ties. */
function totalOrder(maker: Maker, { columns, key }: Rows): { keys: Value[]; text: Sql } {
  const { dice } = maker;
  const keys = [
    ...new Set([
      ...dice.several(0, 1, () => dice.pick(columns.filter(isExact))),
      ...dice.shuffled(key),
    ]),
  ];
  return { keys, text: list(keys.map((one) => sql`${one}${direction(dice)}`)) };
}

/** The first rows of each device, in one of three spellings. */
function limited(maker: Maker, rows: Rows): Rows {
  const { dice } = maker;
  const columns = list(rows.columns);
  const device = list(rows.device);
  const order = totalOrder(maker, rows).text;
  const count = dice.between(1, 4);
  const first = (by: Sql): Sql =>
    sql`(select ${columns} from ${rows} qualify row_number() over (partition by ${device} order by ${by}) <= ${count})`;
  // Only a stored table has an order of its own.
  if (!rows.td.startsWith('(') && rows.device.includes(NAME) && dice.chance(0.7)) {
    const { td } = sql`(select ${columns} from ${rows} partition by ${device} limit ${count})`;
    return { ...rows, td, duck: first(TIME).duck };
  }
  const distinct = sql`(select distinct on (${device}) ${columns} from ${rows} order by ${device}, ${order})`;
  return { ...rows, ...(dice.chance(0.3) ? distinct : first(order)) };
}

/** A small table under new names, and the equality of one of its columns with one of the rows. */
function smallSide(maker: Maker, rows: Rows, tables: readonly string[]) {
  const { dice } = maker;
  const own = dice.pick([
    ...rows.device,
    ...rows.columns.filter(({ type }) => type === 'int' || type === 'text'),
  ]);
  const { items, added } = named(maker, [
    TIME,
    column(own.type, own.type === 'int' ? 'k' : 's'),
    dice.pick(VALUES),
  ]);
  const [time, link, value] = added as [Value, Value, Value];
  const source = sql`(select ${items} from ${dice.pick(tables)}) ${maker.name('t')}`;
  return { source, time, value, equality: sql`${own} = ${link}` };
}

function joined(maker: Maker, rows: Rows): Rows {
  const { dice } = maker;
  const { source, time, value, equality } = smallSide(maker, rows, ['nd', 'nd', 'nb', 'na', 'ne']);
  const kind = dice.pick(['inner', 'inner', 'left', 'left', 'semi', 'anti']);
  const left = sql`${rows} ${maker.name('t')}`;
  if (kind === 'semi' || kind === 'anti')
    return {
      ...rows,
      ...sql`(select ${list(rows.columns)} from ${left} ${{ td: `left ${kind}`, duck: kind }} join ${source} on ${equality})`,
    };
  const { items, added } = named(maker, [
    typed('int', sql`minute(${time}) * 60 + second(${time})`),
  ]);
  return {
    ...rows,
    ...sql`(select ${list(rows.columns)}, ${value}, ${items} from ${left} ${kind} join ${source} on ${equality})`,
    columns: [...rows.columns, value, ...added],
    key: [...rows.key, ...added],
  };
}

function asofJoined(maker: Maker, rows: Rows): Rows {
  const { dice } = maker;
  if (rows.time === undefined) return joined(maker, rows);
  const { source, time, value, equality } = smallSide(maker, rows, ['na', 'na', 'nb', 'n1']);
  const nearest = sql`${rows.time} ${dice.pick(['>=', '>', '<=', '<'])} ${time}`;
  const on = list(dice.chance(0.4) ? [equality, nearest] : [nearest], ' and ');
  const columns = [...rows.columns, value];
  const kind = dice.pick(['asof', 'asof left']);
  return {
    ...rows,
    ...sql`(select ${list(columns)} from ${rows} ${maker.name('t')} ${kind} join ${source} on ${on})`,
    columns,
  };
}

function total(maker: Maker, rows: Rows): Result {
  const keys = maker.dice.several(0, 1, () => anyColumn(plainSite(maker, rows.columns)));
  const newest = rows.columns.at(-1)!;
  const reading = typed(newest.type, sql`max(${newest})`);
  const columns = [...keys, reading, ...callsOver(maker, rows)];
  return {
    ...sql`select ${list(columns)} from ${rows}${clause('group by', keys)}`,
    columns,
    orderedBy: [],
  };
}

function ordered(maker: Maker, rows: Rows): Result {
  const { dice } = maker;
  const { keys, text } = totalOrder(maker, rows);
  const limit = dice.chance(0.7)
    ? ` limit ${dice.between(1, 12)} offset ${dice.between(0, 2)}`
    : '';
  return {
    ...sql`${plain(maker, rows)} order by ${text}${limit}`,
    columns: rows.columns,
    orderedBy: keys.map((one) => rows.columns.indexOf(one)),
  };
}

function plain(_: Maker, rows: Rows): Result {
  return {
    ...sql`select ${list(rows.columns)} from ${rows}`,
    columns: rows.columns,
    orderedBy: [],
  };
}
