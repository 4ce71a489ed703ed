/**
 * The time range shared by all statements on the page, which they refer to as `$from`, `$to` and
 * `$step`. Pure.
 */
import { QUOTED } from '@tdnode/sql';

/** Two instants, as Unix time in ms. */
export interface TimeSpan {
  readonly from: number;
  readonly to: number;
}

/** A range relative to now, or an absolute one; in ms. */
export type TimeRange =
  | { readonly kind: 'last'; readonly ms: number }
  | { readonly kind: 'between'; readonly from: number; readonly to: number };

const [SECOND, MINUTE, HOUR, DAY] = [1000, 60_000, 3_600_000, 86_400_000];

/** The preset relative ranges. */
export const LAST_MS = [15 * MINUTE, HOUR, 6 * HOUR, DAY, 7 * DAY, 30 * DAY, 365 * DAY] as const;

/** Round window sizes in ms, with their SQL spelling. */
const STEPS: readonly (readonly [number, string])[] = [
  [10, '10a'],
  [100, '100a'],
  ...[1, 5, 15, 30].map((n) => [n * SECOND, `${n}s`] as const),
  ...[1, 5, 15, 30].map((n) => [n * MINUTE, `${n}m`] as const),
  ...[1, 3, 6, 12].map((n) => [n * HOUR, `${n}h`] as const),
  [DAY, '1d'],
];
/** A screen cannot resolve more windows than this. */
const MAX_WINDOWS = 500;

// Backtracking: `QUOTED` is checked, and the other alternative has no loop.
const VARIABLES = new RegExp(`${QUOTED}|\\$(?<name>from|to|step)\\b`, 'gu');

function variablesOf(sql: string): string[] {
  return Array.from(sql.matchAll(VARIABLES)).flatMap(({ groups }) => groups!['name'] ?? []);
}

/** Whether a statement depends on the range. */
export function usesRange(sql: string): boolean {
  return variablesOf(sql).length > 0;
}

/** Whether a statement has `$from` or `$to`. */
export function usesEnds(sql: string): boolean {
  return variablesOf(sql).some((name) => name !== 'step');
}

/** Returns the start and end as Unix time in ms. */
export function endsOf(range: TimeRange, now: number): TimeSpan {
  return range.kind === 'last' ? { from: now - range.ms, to: now } : range;
}

/**
 * Substitutes the range variables. Times are ISO strings in UTC, so they work for any precision and
 * time zone.
 */
export function withRange(sql: string, range: TimeRange, now: number): string {
  const { from, to } = endsOf(range, now);
  const step = STEPS.find(([ms]) => (to - from) / ms <= MAX_WINDOWS) ?? STEPS.at(-1)!;
  const texts: Readonly<Record<string, string>> = {
    from: `'${new Date(from).toISOString()}'`,
    to: `'${new Date(to).toISOString()}'`,
    step: step[1],
  };
  return sql.replaceAll(VARIABLES, (whole, name: string | undefined) =>
    name === undefined ? whole : texts[name]!,
  );
}
