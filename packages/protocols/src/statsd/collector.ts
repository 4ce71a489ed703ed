/**
 * Aggregates StatsD values until the next flush: one point per stored series, with the columns of
 * Telegraf's plugin. A gauge is kept for an hour, since `+1` changes it; everything else starts
 * again with each flush. Pure.
 */
import type { Account, Claim } from '@tdnode/common';
import type { Point } from '../add-point.ts';
import type { StatsdValue } from './packet.ts';

interface Metric extends Pick<Point, 'measurement' | 'tags'> {
  readonly type: StatsdValue['type'];
  readonly time: number | undefined;
  /** A counter's total, a gauge's value, or the sum of the timings received. */
  sum: number;
  /** For timings: how many were received, and how many they represent at their sample rates. */
  received: number;
  count: number;
  /** For timings, by Welford's method: the mean, and the sum of squared deviations from it. */
  mean: number;
  squares: number;
  min: number;
  max: number;
  readonly members: Set<string>;
  /** Flushes since its last value. */
  idleFlushes: number;
}

/** The memory budget for keys and set members in characters, and the overhead charged for each. */
const MAX_LENGTH = 64 * 1024 * 1024;
const METRIC_LENGTH = 512;
const MEMBER_LENGTH = 32;
/** The part of the budget that does not depend on spare memory. */
const ASSURED_LENGTH = 16 * 1024 * 1024;
/** Flushes without a value after which a gauge is evicted: one hour. */
const MAX_IDLE_FLUSHES = 720;

/** The values since the last flush. */
export class StatsdCollector {
  readonly #metrics = new Map<string, Metric>();
  readonly #account: Account;
  readonly #memory: Claim;
  /** The values of one line share their `tags` object, and its long key is built only once. */
  #last: { readonly tags: StatsdValue['tags']; readonly metric: Metric | undefined } | undefined;

  constructor(account: Account) {
    this.#account = account;
    this.#memory = account.forcedClaim();
  }

  /** Returns false if the budget allows no further metric or set member before the next flush. */
  add(given: StatsdValue): boolean {
    if (this.#last?.tags !== given.tags)
      this.#last = { tags: given.tags, metric: this.#metricOf(given) };
    const { metric } = this.#last;
    if (metric === undefined) return false;
    const { value, rate } = given;
    metric.idleFlushes = 0;
    if (typeof value === 'string') {
      if (!metric.members.has(value) && !this.#take(value.length + MEMBER_LENGTH)) return false;
      metric.members.add(value);
    } else if (metric.type === 'counter') metric.sum += value / rate;
    else if (metric.type === 'gauge') metric.sum = (given.isRelative ? metric.sum : 0) + value;
    else addTiming(metric, value, rate);
    return true;
  }

  /** One point for each metric that had a value since the last flush. */
  flush(nowMs: number): Point[] {
    const points: Point[] = [];
    let keptLength = 0;
    this.#last = undefined;
    for (const [key, metric] of this.#metrics) {
      const { measurement, tags, time, type } = metric;
      if (metric.idleFlushes++ === 0)
        points.push({ measurement, tags, fields: fieldsOf(metric), time: time ?? nowMs });
      if (type !== 'gauge' || time !== undefined || metric.idleFlushes > MAX_IDLE_FLUSHES)
        this.#metrics.delete(key);
      else keptLength += key.length + METRIC_LENGTH;
    }
    this.#memory.set(keptLength);
    return points;
  }

  #metricOf({ name, type, tags: own, time }: StatsdValue): Metric | undefined {
    const measurement = name.replaceAll('.', '_');
    const key = JSON.stringify([type, measurement, own, time]);
    let metric = this.#metrics.get(key);
    if (metric === undefined && this.#take(key.length + METRIC_LENGTH)) {
      const tags = [...own, ['metric_type', type] as const];
      const totals = {
        sum: 0,
        received: 0,
        count: 0,
        mean: 0,
        squares: 0,
        min: Infinity,
        max: -Infinity,
      };
      metric = { measurement, tags, type, time, ...totals, members: new Set(), idleFlushes: 0 };
      this.#metrics.set(key, metric);
    }
    return metric;
  }

  #take(length: number): boolean {
    const total = this.#memory.bytes + length;
    // A datagram cannot wait, and is not sent again.
    const fits = total <= ASSURED_LENGTH || (total <= MAX_LENGTH && this.#account.hasSpareMemory);
    if (fits) this.#memory.set(total);
    return fits;
  }
}

function addTiming(metric: Metric, value: number, rate: number): void {
  const distance = value - metric.mean;
  metric.mean += distance / ++metric.received;
  metric.squares += distance * (value - metric.mean);
  metric.sum += value;
  metric.count += 1 / rate;
  metric.min = Math.min(metric.min, value);
  metric.max = Math.max(metric.max, value);
}

/** As in StatsD, the sample rate scales only the count of timings. */
function fieldsOf({
  type,
  sum,
  received,
  count,
  squares,
  min,
  max,
  members,
}: Metric): Point['fields'] {
  if (received === 0) return [['value', type === 'set' ? members.size : sum]];
  return [
    ['mean', sum / received],
    ['stddev', Math.sqrt(squares / received)],
    ['sum', sum],
    ['upper', max],
    ['lower', min],
    ['count', count],
  ];
}
