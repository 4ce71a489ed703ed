/** The ticks and labels of a chart's axes. Pure. */
import { MS_PER_DAY, type TimeZone } from '@tdnode/common';
import { timeText } from './time-text.ts';

const [SECOND, MINUTE, HOUR] = [1000, 60_000, 3_600_000];
const STEPS_MS = [
  ...[1, 10, 100].flatMap((n) => [n, 2 * n, 5 * n]),
  ...[SECOND, MINUTE].flatMap((unit) => [1, 2, 5, 10, 15, 30].map((n) => n * unit)),
  ...[1, 2, 3, 6, 12].map((n) => n * HOUR),
  ...[1, 2, 4, 7, 14].map((n) => n * MS_PER_DAY),
];
const STEPS_MONTHS = [1, 2, 3, 6, 12, 24, 60, 120];
const MONTH_MS = 30 * MS_PER_DAY;

/** Round clock readings between two others, at least about `least` ms apart. All are given as if in UTC. */
function roundTimes(from: number, to: number, least: number): number[] {
  const times: number[] = [];
  const step = STEPS_MS.find((ms) => ms >= least);
  if (step !== undefined) {
    for (let at = Math.ceil(from / step) * step; at <= to; at += step) times.push(at);
    return times;
  }
  const months =
    STEPS_MONTHS.find((n) => n * MONTH_MS >= least) ?? Math.ceil(least / MONTH_MS / 120) * 120;
  const first = Math.floor(((new Date(from).getUTCFullYear() - 1970) * 12) / months) * months;
  for (let month = first; Date.UTC(1970, month) <= to; month += months)
    times.push(Date.UTC(1970, month));
  return times.filter((at) => at >= from);
}

/** At most about `count` instants in a range, in ms, at which the zone's clocks show a round time. */
export function timeTicks(from: number, to: number, count: number, zone: TimeZone): number[] {
  const samples = Array.from({ length: 30 }, (_, i) => from + ((to - from) * i) / 29);
  const offsets = new Set(samples.map((at) => zone.offsetMs(at)));
  const least = (to - from) / count;
  return [...offsets]
    .flatMap((offset) =>
      roundTimes(from + offset, to + offset, least)
        .map((local) => local - offset)
        .filter((at) => zone.offsetMs(at) === offset),
    )
    .sort((a, b) => a - b)
    .filter((at, i, all) => i === 0 || at - all[i - 1]! >= least * 0.6);
}

/** Dates if all ticks are at midnight. Otherwise clock times, with the date below where it changes. */
export function timeLabels(ticks: readonly number[], zone: TimeZone): string[] {
  const areAll = (unit: number): boolean =>
    ticks.every((at) => (at + zone.offsetMs(at)) % unit === 0);
  const parts = ticks.map((at) => timeText(at, zone, { digits: 3 }).split(' '));
  if (areAll(MS_PER_DAY)) return parts.map(([date]) => date!);
  const { length } = areAll(MINUTE) ? 'hh:mm' : areAll(SECOND) ? 'hh:mm:ss' : 'hh:mm:ss.mmm';
  return parts.map(
    ([date, clock = ''], i) =>
      clock.slice(0, length) + (date === parts[i - 1]?.[0] ? '' : `\n${date}`),
  );
}

const DECIMAL = new Intl.NumberFormat('en-US', { maximumSignificantDigits: 15 });

/** A value with all its digits except rounding noise, so that close ticks have different labels. */
export function valueLabel(value: number): string {
  if (value === 0) return '0';
  const size = Math.abs(value);
  return size < 1e-6 || size >= 1e15
    ? Number(value.toPrecision(15)).toExponential()
    : DECIMAL.format(value);
}
