/** Formats numbers, sizes and durations for display. Pure. */

const UNITS = ['B', 'kB', 'MB', 'GB', 'TB', 'PB'] as const;

/** `12.3 MB`. */
export function bytesText(bytes: number): string {
  let value = bytes;
  let unit = 0;
  while (value >= 1000 && unit < UNITS.length - 1) {
    value /= 1000;
    unit++;
  }
  return `${value < 10 && unit > 0 ? value.toFixed(1) : Math.round(value)} ${UNITS[unit]!}`;
}

const INTEGER = new Intl.NumberFormat('en-US', { maximumFractionDigits: 0 });
const SHORT = new Intl.NumberFormat('en-US', {
  notation: 'compact',
  maximumSignificantDigits: 3,
});

/** `1,234,567`. */
export function countText(count: number): string {
  return INTEGER.format(count);
}

/** `1.23M`. */
export function shortCount(count: number): string {
  return SHORT.format(count);
}

/** `850 µs`, `12.3 ms`, `4.2 s`, `3 min`. */
export function durationText(ms: number): string {
  if (ms < 1) return `${Math.round(ms * 1000)} µs`;
  if (ms < 1000) return `${ms < 10 ? ms.toFixed(1) : Math.round(ms)} ms`;
  if (ms < 60_000) return `${(ms / 1000).toFixed(1)} s`;
  return `${Math.round(ms / 60_000)} min`;
}

const SPANS = [
  [86_400_000, 'day'],
  [3_600_000, 'hour'],
  [60_000, 'minute'],
  [1000, 'second'],
] as const;

/** Expresses a duration in the largest unit that divides it evenly, such as `[6, 'hour']`. */
export function inLargestUnit(ms: number): readonly [number, (typeof SPANS)[number][1]] {
  const [size, unit] = SPANS.find(([one]) => ms % one === 0) ?? SPANS[3];
  return [ms / size, unit];
}
