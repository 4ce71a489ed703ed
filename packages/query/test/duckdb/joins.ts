/** Random joins of two relations, with the key and the time axis of their result. */
import { anyColumn, comparison, condition, expression, plainSite } from './expressions.ts';
import { conjunction, original, respelled } from './rewrites.ts';
import {
  axisOf,
  hasUniqueTimes,
  sql,
  typed,
  type Axis,
  type Maker,
  type Relation,
  type Sql,
  type Value,
} from './sql.ts';

type Pair = readonly [left: Value, right: Value];
type Kind = 'inner' | 'left' | 'right' | 'full' | 'cross';
type Timing = Pick<Relation, 'key' | 'time' | 'axis'>;

const KINDS = ['inner', 'inner', 'inner', 'left', 'left', 'right', 'full'] as const;
const MIRRORED = { inner: 'inner', left: 'right', right: 'left', full: 'full', cross: 'cross' };

export function join(maker: Maker, left: Relation, right: Relation): Relation {
  const { dice } = maker;
  const isTimed = maker.theme === 'time';
  const columns = [...left.columns, ...right.columns];
  const [leftSite, rightSite] = [plainSite(maker, left.columns), plainSite(maker, right.columns)];
  const pair = (): Pair => {
    if (right.id && dice.chance(0.8)) return [expression(leftSite, 'int', 0), right.id];
    if (left.id && dice.chance(0.8)) return [left.id, expression(rightSite, 'int', 0)];
    if (left.time && right.time && dice.chance(isTimed ? 0.6 : 0.25))
      return [left.time, right.time];
    const own = anyColumn(leftSite);
    const type = own.type === 'int' && dice.chance(0.1) ? 'float' : own.type;
    return [own, expression(rightSite, type, dice.chance(0.15) ? 1 : 0)];
  };
  const pairs = dice.several(0, 1, pair);
  if (isColumn(left.time) && hasUniqueTimes(right, []) && dice.chance(isTimed ? 0.2 : 0.3))
    return asofJoin(maker, left, right, pairs);
  if (dice.chance(pairs.length === 0 ? 0.85 : 0.2)) pairs.push(pair());
  const residual = (): Sql =>
    dice.either(
      () => comparison(maker, ...pair()),
      () => condition(plainSite(maker, columns), 1),
    );
  const conditions = [
    ...pairs.map((one) => equality(maker, one)),
    ...(pairs.length === 0 || dice.chance(isTimed ? 0.2 : 0.35) ? [residual()] : []),
  ];
  const on = conjunction(dice, conditions);
  const kind = dice.chance(isTimed ? 0.9 : 0.7)
    ? dice.pick(KINDS)
    : dice.pick(['cross', 'semi', 'anti'] as const);
  if (kind === 'semi' || kind === 'anti') {
    const { key, time, axis, size } = left;
    const text = sql`${left} ${{ td: 'left ', duck: '' }}${kind} join ${right} on ${on}`;
    const joined = exchanged(maker, text, left, right, `right ${kind}`, ` on ${on.td}`);
    return { ...joined, columns: left.columns, key, time, axis, size };
  }
  const suffix = kind === 'cross' ? sql`` : sql` on ${on}`;
  const text = sql`${left} ${kind} join ${right}${suffix}`;
  const keys = kind === 'cross' ? [] : pairs;
  return {
    ...exchanged(maker, text, left, right, MIRRORED[kind], suffix.td),
    ...(isJoinedOnTime(left, right, keys)
      ? sharedTime(left, right, kind, conditions.length === 1)
      : separateTimes(maker, left, right, kind, keys, on)),
    columns,
    size: Math.max(left.size, right.size, (left.size * right.size) / (keys.length === 0 ? 1 : 4)),
  };
}

/** The time of a full join is an expression. */
export function isColumn(value: Value | undefined): value is Value {
  return value !== undefined && /^\w+\.\w+$/.test(value.td);
}

function equality({ dice }: Maker, [a, b]: Pair): Sql {
  const text = sql`${a} = ${b}`;
  return dice.chance(0.3) ? respelled(text, `${b.td} = ${a.td}`) : text;
}

/** A join whose sides the rewritten query may exchange. */
function exchanged(
  { dice }: Maker,
  text: Sql,
  left: Relation,
  right: Relation,
  kind: string,
  suffix: string,
): Sql & { readonly isJoin: true } {
  const other = `${right.td} ${kind} join ${left.isJoin ? `(${left.td})` : left.td}${suffix}`;
  return { ...(dice.chance(0.6) ? respelled(text, other) : text), isJoin: true };
}

function isJoinedOnTime(left: Relation, right: Relation, pairs: readonly Pair[]): boolean {
  return isColumn(left.time) && pairs.some(([a, b]) => a === left.time && b === right.time);
}

/** Tables that are joined on time have one axis. `isAll`: the join has no other condition. */
function sharedTime(left: Relation, right: Relation, kind: Kind, isAll: boolean): Timing {
  const [ours, theirs] = [axisOf(left), axisOf(right)];
  const time =
    kind === 'full'
      ? typed('time', sql`coalesce(${left.time!}, ${right.time!})`)
      : (kind === 'right' ? right : left).time!;
  const isKeyed =
    kind !== 'full' ||
    (isAll && !ours.isNullable && hasUniqueTimes(left, []) && hasUniqueTimes(right, []));
  const key =
    isKeyed && left.key && right.key
      ? [
          time,
          ...[...left.key, ...right.key].filter((one) => ![left.time, right.time].includes(one)),
        ]
      : undefined;
  const axis: Axis = {
    columns: [...ours.columns, ...theirs.columns],
    times: [...ours.times, ...theirs.times],
    key,
    isNullable: ours.isNullable && (kind === 'left' || kind === 'full'),
  };
  return { key, time, axis };
}

/** Otherwise each side has its own time, and the query will use that of one side. */
function separateTimes(
  { dice }: Maker,
  left: Relation,
  right: Relation,
  kind: Kind,
  pairs: readonly Pair[],
  on: Sql,
): Timing {
  const isPadded = (side: Relation): boolean =>
    kind === 'full' || kind === (side === left ? 'right' : 'left');
  const isLookup = (side: Relation): boolean =>
    !isPadded(side === left ? right : left) && pairs.some((pair) => pair.includes(side.id!));
  let key = left.key && right.key && kind !== 'full' ? [...left.key, ...right.key] : undefined;
  if (isLookup(right)) key = left.key?.slice();
  else if (isLookup(left)) key = right.key?.slice();
  // Any condition that reads a time might tie it to that of the other side.
  const mayTie = [...left.columns, ...right.columns].some(
    ({ type, td }) => type === 'time' && original(on.td).includes(td),
  );
  const sides = [left, right].filter((side) => side.time && !(mayTie && isPadded(side)));
  if (sides.length === 0) return { key, time: undefined };
  const side =
    (dice.chance(0.9) ? sides.find(({ id }) => !id && (left.id ?? right.id)) : undefined) ??
    dice.pick(sides);
  const axis = axisOf(side);
  return { key, time: side.time, axis: { ...axis, isNullable: axis.isNullable || isPadded(side) } };
}

function asofJoin(maker: Maker, left: Relation, right: Relation, pairs: readonly Pair[]): Relation {
  const { dice } = maker;
  const [ours, theirs] = [left.time!, right.time!];
  const keys = pairs.filter(([{ type }]) => type !== 'time').map((one) => equality(maker, one));
  const op = dice.pick(['>=', '>', '<=', '<']);
  const isBack = op.startsWith('>');
  const nearest = dice.chance(0.5)
    ? sql`${ours} ${op} ${theirs}`
    : sql`${theirs} ${isBack ? '<' : '>'}${op.slice(1)} ${ours}`;
  const seconds = dice.pick([40, 100, 300]);
  const farthest = sql`${ours} ${isBack ? '-' : '+'} ${{ td: `${seconds}s`, duck: `interval ${seconds} second` }}`;
  const hasTolerance = dice.chance(0.5);
  let times = [nearest];
  if (hasTolerance && op.endsWith('=') && dice.chance(0.4))
    times = [sql`${theirs} between ${isBack ? farthest : ours} and ${isBack ? ours : farthest}`];
  else if (hasTolerance)
    times.push(sql`${theirs} ${dice.pick(isBack ? ['>', '>='] : ['<', '<='])} ${farthest}`);
  const filters = dice.chance(0.3) ? [condition(plainSite(maker, right.columns), 0)] : [];
  const on = conjunction(dice, dice.shuffled([...keys, ...times, ...filters]));
  const side = dice.pick(['', 'left ']);
  const text = {
    td: `${left.td} ${side}asof join ${right.td} on ${on.td}`,
    duck: hasTolerance
      ? `${left.duck} ${side}join lateral (from ${right.duck} where ${on.duck} order by ${theirs.duck}${isBack ? ' desc' : ''} limit 1) on true`
      : `${left.duck} asof ${side}join (from ${right.duck} where ${filters[0]?.duck ?? 'true'}) on ${conjunction(dice, [...keys, nearest]).duck}`,
  };
  const axis = axisOf(left);
  const isOnly = left.columns.every((column) => axis.columns.includes(column));
  return {
    ...(side === '' ? text : exchanged(maker, text, left, right, 'right asof', ` on ${on.td}`)),
    isJoin: true,
    columns: [...left.columns, ...right.columns],
    key: left.key,
    time: ours,
    axis: isOnly ? { ...axis, columns: [...axis.columns, ...right.columns], key: left.key } : axis,
    size: left.size,
  };
}
