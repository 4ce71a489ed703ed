/** The units of durations, sizes and rates in taos.cfg and in the options of databases. */

/** The unit in which a parameter is held, and in which a number without a unit is read. */
export type Unit = 'ms' | 's' | 'days' | 'byte' | 'MB' | 'MiB' | 'GB' | 'MiB/s';

/** Units by ascending size, each with its spellings. The first spelling is the printed one. */
type Scale = readonly (readonly [size: number, ...spellings: string[]])[];

const DAY_MS = 86_400_000;

/** Months are left out, because their length varies. */
const DURATIONS: Scale = [
  [1, 'ms', 'msec', 'millisecond', 'milliseconds', '毫秒'],
  [1000, 's', 'sec', 'secs', 'second', 'seconds', '秒'],
  [60_000, 'min', 'm', 'mins', 'minute', 'minutes', '分钟'],
  [3_600_000, 'h', 'hr', 'hrs', 'hour', 'hours', '小时'],
  [DAY_MS, 'd', 'day', 'days', '天'],
  [7 * DAY_MS, 'w', 'week', 'weeks', '周'],
  [365 * DAY_MS, 'y', 'yr', 'yrs', 'year', 'years', '年'],
];

/** All are powers of 1024, like TDengine's MB and GB. */
const SIZES: Scale = [
  [1, 'B', 'byte', 'bytes'],
  [2 ** 10, 'KB', 'K', 'Ki', 'KiB', 'kilobyte', 'kilobytes'],
  [2 ** 20, 'MB', 'M', 'Mi', 'MiB', 'megabyte', 'megabytes'],
  [2 ** 30, 'GB', 'G', 'Gi', 'GiB', 'gigabyte', 'gigabytes'],
  [2 ** 40, 'TB', 'T', 'Ti', 'TiB', 'terabyte', 'terabytes'],
];

const RATES: Scale = SIZES.map(([size, ...spellings]) => [
  size,
  ...spellings.map((spelling) => `${spelling}/s`),
  ...spellings,
]);

const SCALES: Readonly<Record<Unit, Scale>> = {
  ms: DURATIONS,
  s: DURATIONS,
  days: DURATIONS,
  byte: SIZES,
  MB: SIZES,
  MiB: SIZES,
  GB: SIZES,
  'MiB/s': RATES,
};

/** Whether the unit measures time. */
export function isDuration(unit: Unit): boolean {
  return SCALES[unit] === DURATIONS;
}

/** Converts an amount of the unit `written` to `unit`. Undefined if that is no unit of the same kind. */
export function convert(amount: number, written: string, unit: Unit): number | undefined {
  const size = sizeOf(written, SCALES[unit]);
  if (size === undefined) return undefined;
  // Rounding removes the error of binary fractions: 1.1 h are exactly 3960 s.
  return Number(((amount * size) / sizeOf(unit, SCALES[unit])!).toPrecision(15));
}

/**
 * Reads `30`, `30d` or `1.5 hours` as an amount of `unit`, which is also that of a plain number.
 * Undefined for any other text.
 */
export function readAmount(text: string, unit: Unit): number | undefined {
  const digits = leadingNumber(text);
  if (digits === undefined) return undefined;
  return convert(Number(digits), text.slice(digits.length).trim() || unit, unit);
}

/** The decimal number with which the text begins. */
export function leadingNumber(text: string): string | undefined {
  return /^[+-]?(?:\d+(?:\.\d*)?|\.\d+)(?:e[+-]?\d+)?/iu.exec(text)?.[0];
}

/** Lists the units that convert to `unit`, for a message. */
export function unitsLike(unit: Unit): string {
  return SCALES[unit].map(([, name]) => name).join(', ');
}

/** Prints an amount, and again in the largest unit that divides it: `2592000 s (30 d)`. */
export function formatAmount(amount: number, unit: Unit): string {
  const own = sizeOf(unit, SCALES[unit])!;
  const [size, name] = SCALES[unit].findLast(([one]) => (amount * own) % one === 0) ?? [own];
  const again = amount === 0 || size === own ? '' : ` (${(amount * own) / size} ${name})`;
  return `${amount} ${unit}${again}`;
}

/** Prints bytes exactly, in the largest unit that divides them: `150MB`. */
export function exactSize(bytes: number): string {
  const [size, name] = SIZES.findLast(([one]) => bytes % one === 0) ?? SIZES[0]!;
  return `${bytes / size}${name}`;
}

/** Prints bytes for a message, with three digits: `1.25 GB`. */
export function roundedSize(bytes: number): string {
  const [size, name] = SIZES.findLast(([one]) => bytes >= one) ?? SIZES[0]!;
  return `${Number((bytes / size).toPrecision(3))} ${name}`;
}

function sizeOf(written: string, scale: Scale): number | undefined {
  const lower = written.toLowerCase();
  return scale.find(([, ...spellings]) =>
    spellings.some((one) => one.toLowerCase() === lower),
  )?.[0];
}
