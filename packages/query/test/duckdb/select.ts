/** Generates one random select with a deterministic result: a limit only follows a total order. */
import { groupsOf, type Groups } from './aggregates.ts';
import {
  anyColumn,
  anyValue,
  comparison,
  condition,
  expression,
  literal,
  overflowing,
  plainSite,
  scalarSubquery,
  type Site,
} from './expressions.ts';
import { conjunction, original } from './rewrites.ts';
import { relation } from './sources.ts';
import {
  axisOf,
  clause,
  EXACT_TYPES,
  isExact,
  list,
  sql,
  typed,
  type Maker,
  type Query,
  type Relation,
  type Shape,
  type Sql,
  type Value,
  type Wanted,
} from './sql.ts';
import { timeRange } from './time-ranges.ts';
import { direction, windowCall } from './window-functions.ts';

/** A select up to its window functions. */
interface Body {
  readonly from: Relation;
  readonly where: readonly Sql[];
  readonly groups: Groups | undefined;
  readonly partitionBy: readonly Value[];
  /** The rows after aggregation, and the context for expressions over them. */
  readonly rows: Shape;
  readonly site: Site;
  readonly isCorrelated: boolean;
  /** It compares an outer column by something other than `=`. */
  readonly isUnequal: boolean;
  /** It uses outer columns in a way that allows no window functions, and no limit but that of a scalar subquery. */
  readonly isPlain: boolean;
  /** With fill, an expression is filled as a whole, so only columns are used. */
  readonly isBare: boolean;
}

interface SortKey {
  readonly value: Value;
  readonly direction: Sql;
}

/** The clauses that choose and order the result rows. */
interface Arrangement {
  readonly distinct: boolean;
  /** The number of leading sort keys that `distinct on` uses. */
  readonly distinctOn: number;
  readonly orderBy: readonly SortKey[];
  readonly isTotal: boolean;
  readonly slimit: readonly [limit: number, offset: number] | undefined;
  readonly limit: readonly [limit: number, offset: number] | undefined;
  /** The limit counts the rows of each partition. */
  readonly isPerPartition: boolean;
}

export function select(maker: Maker, wanted: Wanted): Query {
  const { dice } = maker;
  const body = bodyOf(maker, wanted);
  const { groups, rows, site, isPlain, isBare } = body;
  const overCall = (): Value => windowCall(plainSite(maker, rows.columns), rows.key, isBare);
  const windows = !isPlain && dice.chance(0.25) ? dice.several(1, 2, overCall) : [];
  const items = itemsOf(body, wanted, windows);
  const having =
    groups && !isBare && !body.isUnequal && dice.chance(0.3) ? [condition(site, 1)] : [];
  const tested =
    !isPlain && dice.chance(windows.length > 0 ? 0.3 : 0.04)
      ? dice.pick([...windows, overCall()])
      : undefined;
  const qualify =
    tested && isExact(tested) ? [comparison(maker, tested, literal(maker, tested.type))] : [];
  const arrangement = arrangementOf(body, wanted, items, windows.length + qualify.length > 0);
  const columns = items.map(({ type }) => typed(type, sql`${maker.name('c')}`));
  const parts = { body, items, columns, having, qualify, arrangement };
  const outside = (value: Value): Value | undefined => columns[items.indexOf(value)];
  const key = arrangement.distinct ? columns : rows.key?.map(outside);
  const time =
    rows.time && (groups || !axisOf(body.from).isNullable) ? outside(rows.time) : undefined;
  const sorted = arrangement.orderBy.map(({ value }) => items.indexOf(value));
  return {
    td: forTdnode(parts),
    duck: forDuckDb(parts),
    columns,
    key: key?.every((one) => one !== undefined) ? key : undefined,
    time: time === columns.find(({ type }) => type === 'time') ? time : undefined,
    size: rows.size,
    orderedBy: arrangement.isTotal
      ? items.map((_, i) => i)
      : sorted.slice(0, [...sorted, -1].indexOf(-1)),
  };
}

function bodyOf(maker: Maker, { depth, outer, atMostOneRow = false }: Wanted): Body {
  const { dice, dialect } = maker;
  const from = relation(maker, depth);
  const rowSite: Site = {
    maker,
    columns: from.columns,
    depth: from.size > 300 ? 0 : depth,
    visible: from.columns,
    takesSubqueries: true,
  };
  const where: Sql[] = dice.several(
    0,
    dice.pick(maker.theme === 'any' ? [0, 1, 1, 1, 1, 2] : [0, 1]),
    () => condition(rowSite, dice.pick([0, 0, 1, 1, 2])),
  );
  const isCorrelated = outer !== undefined && outer.length > 0;
  const passed = dialect === 3 && dice.chance(0.08) ? guarded(maker, from, where) : from;
  const passedSite = { ...rowSite, columns: passed.columns };
  const isWhole = atMostOneRow && dice.chance(0.6);
  const groups =
    isWhole || dice.chance(dialect === 2 && atMostOneRow ? 0 : maker.theme === 'time' ? 0.8 : 0.42)
      ? groupsOf(maker, passed, passedSite, {
          isWhole,
          isValue: outer !== undefined,
          mayFill: !isCorrelated && !atMostOneRow && !mayBoundTime(maker, from, where),
        })
      : undefined;
  if (groups?.range) where.push(...groups.range);
  else if (from.time && dice.chance(0.08))
    where.push(...timeRange(maker, dice.pick(axisOf(from).times)).conditions);
  const isUnequal = isCorrelated && (!groups || isWhole) && dice.chance(0.4);
  if (isCorrelated) {
    const pair = (): [Value, Value] => {
      const other = dice.pick(outer);
      return [expression(plainSite(maker, from.columns), other.type, 0), other];
    };
    if (isUnequal) where.push(comparison(maker, ...pair()));
    if (!isUnequal || dice.chance(0.5)) where.push(list(pair(), ' = '));
  }
  const isBare = groups?.range !== undefined;
  const site = groups
    ? {
        maker,
        columns: groups.columns,
        depth: isUnequal ? 0 : depth,
        visible: [...groups.partitionBy, ...groups.groupBy].filter(({ td }) =>
          /^\w+\.\w+$/.test(td),
        ),
        takesSubqueries: false,
      }
    : passedSite;
  const isPlain = isUnequal || (isCorrelated && groups?.key?.length === 0);
  const tags =
    from.tables !== undefined && !isCorrelated ? from.columns.filter(({ isTag }) => isTag) : [];
  const partitionBy =
    groups?.partitionBy ?? (tags.length > 0 && dice.chance(0.2) ? [dice.pick(tags)] : []);
  return {
    from,
    where,
    groups,
    partitionBy,
    rows: groups ?? passed,
    site,
    isCorrelated,
    isUnequal,
    isPlain,
    isBare,
  };
}

/** Adds a condition to `where`, and to the columns an expression that fails for the rows that it excludes. */
function guarded(maker: Maker, from: Relation, where: Sql[]): Relation {
  const axis = axisOf(from);
  const { guard, result } = overflowing(expression(plainSite(maker, axis.columns), 'int', 0));
  where.push(guard);
  const more = Array.from({ length: 6 }, () => result);
  return {
    ...from,
    columns: [...from.columns, ...more],
    axis: { ...axis, columns: [...axis.columns, ...more] },
  };
}

/** Any other comparison with a time or a subquery could narrow the range that `fill` covers. */
function mayBoundTime({ named }: Maker, from: Relation, where: readonly Sql[]): boolean {
  const { td } = list([from, ...where, ...named.values()]);
  return /'202\d-|year\(|(?:[<>=]|in|any|all) (?:coalesce)?\(+select /.test(original(td));
}

function itemsOf(
  { from, groups, rows, site, isBare }: Body,
  { types }: Wanted,
  windows: readonly Value[],
): Value[] {
  const { maker } = site;
  const { dice, dialect } = maker;
  // In dialect 2, a select of tags alone lists tables.
  const ofRows =
    dialect === 2 && !groups ? [dice.pick(from.columns.filter(({ isTag }) => isTag !== true))] : [];
  const required = [...(groups?.required ?? []), ...ofRows];
  if (types !== undefined)
    return types.map((type, i) => {
      const fitting = [...windows, ...rows.columns].filter((one) => one.type === type);
      if (isBare)
        return fitting.length > 0
          ? dice.pick(fitting)
          : expression(plainSite(maker, [rows.time!]), type, 0);
      const value =
        fitting.length > 0 && dice.chance(0.7)
          ? dice.pick(fitting)
          : expression(site, type, dice.between(0, 1));
      const missing = i === 0 ? required.filter(({ td }) => td !== value.td) : [];
      const isKnown = list(
        missing.map((one) => sql`${one} is not null`),
        ' and ',
      );
      return missing.length === 0
        ? value
        : typed(type, sql`(case when ${isKnown} then ${value} end)`);
    });
  const item = (): Value => {
    if (isBare || dice.chance(0.3)) return dice.pick(rows.columns);
    return site.depth > 0 && dice.chance(0.1)
      ? scalarSubquery(site, dice.pick(EXACT_TYPES))
      : anyValue(site);
  };
  const items = [
    ...new Set([
      ...(dice.chance(0.55) ? (rows.key ?? []).toReversed() : []),
      ...required,
      ...dice.several(1, 3, item),
      ...windows,
    ]),
  ];
  return items.some(isExact) ? items : [...items, anyColumn(site)];
}

function arrangementOf(
  { groups, partitionBy, rows, site, isCorrelated, isUnequal, isPlain, isBare }: Body,
  { atMostOneRow = false }: Wanted,
  items: readonly Value[],
  hasWindows: boolean,
): Arrangement {
  const { dice, dialect } = site.maker;
  const none = {
    distinct: false,
    distinctOn: 0,
    orderBy: [],
    isTotal: false,
    slimit: undefined,
    limit: undefined,
    isPerPartition: false,
  };
  const cut = (most: number): [number, number] => [
    dice.chance(0.03) ? 0 : dice.between(1, most),
    dice.chance(0.3) ? dice.between(1, 2) : 0,
  ];
  const distinct = items.every(isExact) && !(isUnequal && atMostOneRow) && dice.chance(0.15);
  if (atMostOneRow ? groups?.key?.length === 0 : isPlain) return { ...none, distinct };
  // In dialect 2, a limit counts the rows of each group.
  const mayLimit = dialect === 3 || !groups;
  const [partition, second] = partitionBy;
  const isInTimeOrder =
    !hasWindows && (groups ? groups.time !== undefined : partition?.td.endsWith('tbname'));
  if (
    mayLimit &&
    partition &&
    isInTimeOrder &&
    !distinct &&
    !atMostOneRow &&
    !isCorrelated &&
    dice.chance(0.25)
  )
    return { ...none, limit: cut(3), isPerPartition: true };
  if (!atMostOneRow && dice.chance(0.45)) return { ...none, distinct };
  const anyKey = (): Value =>
    distinct || dice.chance(0.6)
      ? dice.pick(items.filter(isExact))
      : isBare
        ? anyColumn(site)
        : anyValue({ ...site, depth: 0 });
  const hasSlimit =
    mayLimit && partition && !second && !isCorrelated && !distinct && dice.chance(0.3);
  const first = hasSlimit
    ? [partition]
    : dice.several(dice.chance(0.7) ? 1 : 0, dice.pick([1, 1, 1, 2, 3]), anyKey);
  const byKey = !distinct && rows.key !== undefined && (dice.chance(0.7) || !items.every(isExact));
  const isTotal = (byKey || items.every(isExact)) && (atMostOneRow || dice.chance(0.7));
  const keys = [...new Set([...first, ...(isTotal ? (byKey ? rows.key : items) : [])])];
  const isCut = isTotal && mayLimit && keys.length > 0;
  return {
    distinct,
    distinctOn: isCut && !distinct && !hasSlimit && !isUnequal && dice.chance(0.15) ? 1 : 0,
    orderBy: keys.map((value) => ({ value, direction: direction(dice) })),
    isTotal,
    slimit: hasSlimit ? cut(3) : undefined,
    limit: atMostOneRow
      ? [1, !isUnequal && dice.chance(0.2) ? 1 : 0]
      : isCut && dice.chance(0.55)
        ? cut(12)
        : undefined,
    isPerPartition: false,
  };
}

interface Parts {
  readonly body: Body;
  readonly items: readonly Value[];
  readonly columns: readonly Value[];
  readonly having: readonly Sql[];
  readonly qualify: readonly Sql[];
  readonly arrangement: Arrangement;
}

function limitText(words: readonly [string, string], cut: Arrangement['limit']): string {
  return cut === undefined
    ? ''
    : ` ${words[0]} ${cut[0]}${cut[1] > 0 ? ` ${words[1]} ${cut[1]}` : ''}`;
}

function forTdnode(parts: Parts): string {
  const { body, items, columns, having, qualify, arrangement } = parts;
  const { from, where, groups, partitionBy, site } = body;
  const { dice } = site.maker;
  const { distinct, distinctOn, orderBy, slimit, limit } = arrangement;
  // A listed value is written as its position, its alias or itself. Two subqueries are never the same value.
  const reference = (value: Value): Sql => {
    const at = items.indexOf(value);
    if (at < 0 || (!/\(select | over \(/.test(value.td) && dice.chance(0.4))) return value;
    return dice.chance(0.5) ? sql`${at + 1}` : columns[at]!;
  };
  // A subquery has no empty tables to list, and its rows need not be in time order.
  const isDirect = listsTables(parts) || (arrangement.isPerPartition && !groups);
  const on = distinctOn > 0 ? `distinct on (${reference(orderBy[0]!.value).td}) ` : '';
  return sql`select ${distinct ? 'distinct ' : on}${list(items.map((item, i) => sql`${item} as ${columns[i]!}`))} from ${isDirect ? original(from.td) : from}${list(
    [
      clause('where', where.length > 0 ? [conjunction(dice, where)] : []),
      clause('partition by', partitionBy.map(reference)),
      sql`${groups?.window ?? ''}`,
      clause('group by', groups?.groupBy.map(reference) ?? []),
      clause('having', having),
      clause('qualify', qualify),
      clause(
        'order by',
        orderBy.map((key) => sql`${reference(key.value)}${key.direction}`),
      ),
    ],
    '',
  )}${limitText(['slimit', 'soffset'], slimit)}${limitText(['limit', 'offset'], limit)}`.td;
}

/** One subquery for each stage, with the sort keys and the condition of `qualify` as further columns. */
function forDuckDb(parts: Parts): string {
  const { body, items, columns, having, qualify, arrangement } = parts;
  const { from, where, groups, site } = body;
  const { distinct, distinctOn, orderBy, slimit, limit, isPerPartition } = arrangement;
  const values = items.map((item, i) => `${item.duck} as ${columns[i]!.duck}`);
  const nameOf = (value: Sql): string => {
    const listed = columns[items.findIndex((item) => item === value)];
    if (listed !== undefined) return listed.duck;
    const name = site.maker.name('x');
    values.push(`${value.duck} as ${name}`);
    return name;
  };
  const order = orderBy.map((key) => nameOf(key.value) + key.direction.duck);
  const tests = qualify.map(nameOf);
  const ranks: string[] = [];
  const rank = (call: string, [count, offset]: readonly [number, number]): number =>
    ranks.push(`${call} between ${offset + 1} and ${offset + count}`);
  if (slimit) rank(`dense_rank() over (order by ${order[0]})`, slimit);
  if (distinctOn > 0)
    rank(
      `row_number() over (partition by ${order[0]!.split(' ')[0]} order by ${order.join(', ')})`,
      [1, 0],
    );
  if (isPerPartition)
    rank(
      `row_number() over (partition by ${body.partitionBy.map(nameOf).join(', ')} order by ${nameOf(body.rows.time!)})`,
      limit!,
    );
  const rows = `${listsTables(parts) ? from.tables : from.duck}${clause('where', where, ' and ').duck}`;
  const source = groups ? groups.duck(`(from ${rows})`) + clause('where', having).duck : rows;
  const word = (keyword: string, texts: readonly string[]): string =>
    texts.length === 0 ? '' : ` ${keyword} ${texts.join(', ')}`;
  return [
    `select ${distinct ? 'distinct ' : ''}${list(columns).duck} from (select ${values.join(', ')} from ${source})`,
    word('where', tests),
    word('qualify', ranks),
    word('order by', order),
    isPerPartition ? '' : limitText(['limit', 'offset'], limit),
  ].join('');
}

/** `select distinct` of nothing but a supertable's tags also finds the tables without rows. */
function listsTables({
  body: { from, where, groups, isCorrelated },
  items,
  qualify,
  arrangement,
}: Parts): boolean {
  if (!arrangement.distinct || from.tables === undefined || groups || isCorrelated) return false;
  const td = original(list([...items, ...where, ...qualify]).td);
  const reads = (text: string, column: Value): boolean =>
    new RegExp(`\\b${column.td}\\b`).test(text);
  return (
    ![...items, ...qualify].some(({ td: text }) =>
      withoutSubqueries(original(text)).includes(' over ('),
    ) &&
    from.columns.every((column) => column.isTag === true || !reads(td, column)) &&
    from.columns.some((column) => reads(withoutSubqueries(original(list(items).td)), column))
  );
}

function withoutSubqueries(text: string): string {
  const start = text.search(/\(+select /);
  if (start < 0) return text;
  let end = text.indexOf('select ', start);
  for (let depth = 1; depth > 0; end++) depth += text[end] === '(' ? 1 : text[end] === ')' ? -1 : 0;
  return withoutSubqueries(text.slice(0, start) + text.slice(end));
}
