/** Random conditions that bound a time, directly or through calendar functions, and the range that they imply. */
import { MIDNIGHT, timeText } from './data.ts';
import { respelled } from './rewrites.ts';
import { sql, type Maker, type Sql, type Value } from './sql.ts';

/** `from` is included and `to` is not. Both are in seconds, as for `timeText`. */
export interface TimeRange {
  readonly conditions: readonly Sql[];
  readonly from: number;
  readonly to: number;
}

/** A range that is bounded on both sides and at most two hours long. */
export function timeRange(maker: Maker, time: Value): TimeRange {
  const { dice } = maker;
  const from = dice.chance(0.3) ? 60 * dice.between(-1, 8) : dice.between(-100, 500);
  const to = from + (dice.chance(0.3) ? 60 * dice.between(4, 15) : dice.between(200, 900));
  const lower = (): TimeRange => bound(maker, time, dice.pick(['>=', '>']), from);
  const upper = (): TimeRange => bound(maker, time, dice.pick(['<=', '<']), to);
  const parts = dice.either(
    () => [lower(), upper()],
    () => [lower(), upper()],
    () => [lower(), upper()],
    () => {
      const isAfter = dice.chance(0.5);
      return [period(maker, time, isAfter), isAfter ? upper() : lower()];
    },
    () =>
      dice.either(
        () => [bucket(maker, time, from + 100)],
        () => [lower(), upper(), period(maker, time, dice.chance(0.5))],
        () => {
          const condition = sql`${time} between ${instant(maker, from)} and ${instant(maker, to)}`;
          return [{ conditions: [condition], from, to: to + TICK }];
        },
      ),
  );
  return {
    conditions: parts.flatMap(({ conditions }) => conditions),
    from: Math.max(...parts.map((part) => part.from)),
    to: Math.min(...parts.map((part) => part.to)),
  };
}

/** Rows and windows start at whole seconds, so any fraction can stand for one tick. */
const TICK = 0.125;

/** A time, which the rewritten query may get from a subquery. The one row of `n1` is at second 0. */
function instant({ dice }: Maker, second: number): Sql {
  const text = sql`${timeText(second)}`;
  if (!dice.chance(0.35)) return text;
  const shift = `${second < 0 ? '-' : '+'} ${Math.abs(second)}s`;
  return respelled(
    text,
    dice.pick([
      `(select cast(${text.td} as timestamp))`,
      `(select max(ts) from n1) ${shift}`,
      `(select ts ${shift} from n1)`,
    ]),
  );
}

function truncated({ dice }: Maker, { td, duck }: Value, seconds: number): Sql {
  const unit = { 60: 'minute', 3600: 'hour' }[seconds];
  return {
    td: dice.pick([
      `timetruncate(${td}, ${seconds / 60}m)`,
      `time_bucket(${seconds}s, ${td})`,
      ...(unit === undefined ? [] : [`date_trunc('${unit}', ${td})`]),
    ]),
    duck: `time_bucket(interval ${seconds} second, ${duck})`,
  };
}

/** The start of the bucket of this width that holds `second`. */
function floored(second: number, width: number): number {
  return MIDNIGHT + Math.floor((second - MIDNIGHT) / width) * width;
}

/** A condition through a function, which the rewritten query may replace by the bounds that it implies. */
function implying({ dice }: Maker, time: Value, text: Sql, from: number, to: number): TimeRange {
  const bounds = [
    ...(from > -Infinity ? [`${time.td} >= ${timeText(from)}`] : []),
    ...(to < Infinity ? [`${time.td} < ${timeText(to)}`] : []),
  ];
  return {
    conditions: [dice.chance(0.3) ? respelled(text, bounds.join(' and ')) : text],
    from,
    to,
  };
}

function bound(maker: Maker, time: Value, op: '>=' | '>' | '<=' | '<', second: number): TimeRange {
  const { dice } = maker;
  const isLower = op.startsWith('>');
  const compared = (value: Sql, to: number): Sql =>
    dice.chance(0.8)
      ? sql`${value} ${op} ${instant(maker, to)}`
      : sql`${instant(maker, to)} ${isLower ? '<' : '>'}${op.slice(1)} ${value}`;
  const sides = (edge: number): [number, number] =>
    isLower ? [edge, Infinity] : [-Infinity, edge];
  const isPast = op === '>' || op === '<=';
  if (dice.chance(0.3)) {
    const width = dice.pick([60, 60, 300]);
    const edge = floored(isPast ? second : second - TICK, width) + width;
    return implying(maker, time, compared(truncated(maker, time, width), second), ...sides(edge));
  }
  const shift = dice.chance(0.25) ? dice.pick([3600, -90]) : 0;
  const size = { td: `${Math.abs(shift)}s`, duck: `interval ${Math.abs(shift)} second` };
  const value = shift === 0 ? time : sql`${time} ${shift < 0 ? '-' : '+'} ${size}`;
  const [from, to] = sides(isPast ? second + TICK : second);
  return { conditions: [compared(value, second + shift)], from, to };
}

function bucket(maker: Maker, time: Value, second: number): TimeRange {
  const width = maker.dice.pick([300, 600, 3600]);
  const from = floored(second, width);
  const text = sql`${truncated(maker, time, width)} = ${instant(maker, from)}`;
  return implying(maker, time, text, from, from + width);
}

/** The day, month or year that begins, or else ends, amid the rows. */
function period(maker: Maker, time: Value, isAfter: boolean): TimeRange {
  const unit = maker.dice.pick(['day', 'day', 'month', 'year'] as const);
  const length = 86_400 * { day: 1, month: 31, year: isAfter ? 365 : 366 }[unit];
  const from = isAfter ? MIDNIGHT : MIDNIGHT - length;
  const start =
    unit === 'day'
      ? sql`${{ td: 'date(', duck: "date_trunc('day', " }}${time})`
      : sql`date_trunc('month', ${time})`;
  const text =
    unit === 'year'
      ? sql`year(${time}) = ${isAfter ? 2021 : 2020}`
      : sql`${start} = ${instant(maker, from)}`;
  return implying(maker, time, text, from, from + length);
}
