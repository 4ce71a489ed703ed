/** Times, durations and `group by time(…)` in the ticks of one database. Pure. */
import { localToUtcMs, ticksPerSecond, type Precision } from '@tdnode/common';
import { InfluxQueryError } from '../query-error.ts';
import type { Window } from '../syntax.ts';
import { floorDivided, MILLISECOND, nowOf, type Clock, type TimeRange } from '../time-range.ts';

/** Nanoseconds per second. */
export const SECOND = 1_000_000_000n;
const HOUR = 3600n * SECOND;
const MAX_TICKS = 2n ** 63n - 2n;

/** SQL's units of fixed length, longest first. */
const UNITS: readonly (readonly [string, bigint])[] = [
  ['h', HOUR],
  ['s', SECOND],
  ['a', MILLISECOND],
  ['u', 1000n],
  ['b', 1n],
];

/** Nanoseconds per tick. */
export function tickOf(precision: Precision): bigint {
  return SECOND / BigInt(ticksPerSecond(precision));
}

/** A duration literal. */
export function durationSql(nanoseconds: bigint): string {
  const [unit, length] = UNITS.find(([, one]) => nanoseconds % one === 0n)!;
  return `${nanoseconds / length}${unit}`;
}

function clamped(ticks: bigint): bigint {
  return ticks > MAX_TICKS ? MAX_TICKS : ticks < -MAX_TICKS ? -MAX_TICKS : ticks;
}

/** A TIMESTAMP constant: the first tick that is not before the time. */
export function timestampSql(nanoseconds: bigint, tick: bigint): string {
  return `cast(${clamped(-floorDivided(-nanoseconds, tick))} as timestamp)`;
}

/** The conditions under which a time column is in a range. */
export function rangeSql(time: string, { from, to }: TimeRange, tick: bigint): string[] {
  return [
    ...(from === undefined ? [] : [`${time} >= ${clamped(-floorDivided(-from, tick))}`]),
    ...(to === undefined ? [] : [`${time} <= ${clamped(floorDivided(to, tick))}`]),
  ];
}

/** The windows of one select. The query must run in the clock's zone. */
export class Windows {
  /** Nanoseconds. */
  readonly every: bigint;
  readonly #tick: bigint;
  readonly #offset: bigint;
  readonly #inRange: bigint;
  /** Set if the windows follow the zone's wall clock, and so change length at DST transitions. */
  readonly #zone: Clock['zone'];

  /** Throws InfluxQueryError. */
  constructor({ every, offset }: Window, range: TimeRange, clock: Clock, precision: Precision) {
    const tick = tickOf(precision);
    if (every < tick)
      throw new InfluxQueryError(
        `GROUP BY time needs at least one tick of the database (${precision})`,
      );
    this.#tick = tick;
    this.every = every - (every % tick);
    this.#zone = every > HOUR ? clock.zone : undefined;
    this.#inRange = range.from ?? nowOf(clock);
    const fixedZone = this.#zone === undefined ? clock.zone : undefined;
    const ahead = fixedZone?.offsetMs(Number(this.#inRange / MILLISECOND)) ?? 0;
    const phase = offset - BigInt(ahead) * MILLISECOND;
    const positive = phase - floorDivided(phase, this.every) * this.every;
    this.#offset = positive - (positive % tick);
  }

  /** The `interval` clause. */
  get clause(): string {
    const offset = this.#offset === 0n ? '' : `, ${durationSql(this.#offset)}`;
    return ` interval(${durationSql(this.every)}${offset}${this.#zone === undefined ? '' : ', local'})`;
  }

  /** The start of the window that holds a time, both in nanoseconds. */
  startOf(time: bigint): bigint {
    const ahead = BigInt(this.#zone?.offsetMs(Number(time / MILLISECOND)) ?? 0) * MILLISECOND;
    const number = floorDivided(time + ahead - this.#offset, this.every);
    return this.#instantOf(number * this.every + this.#offset);
  }

  /**
   * The start of the window that contains a time, as SQL. Only windows of whole days follow DST
   * transitions.
   */
  startSql(time: string): string {
    const origin = timestampSql(this.startOf(this.#inRange), this.#tick);
    return `time_bucket(${durationSql(this.every)}, ${time}, ${origin})`;
  }

  /** The end of the window that holds a time, as SQL. */
  endSql(time: string): string {
    const start = this.startSql(time);
    return this.#zone === undefined
      ? `(${start} + ${durationSql(this.every)})`
      : this.startSql(`${start} + ${durationSql(this.every + this.every / 2n)}`);
  }

  #instantOf(local: bigint): bigint {
    if (this.#zone === undefined) return local;
    const ms = floorDivided(local, MILLISECOND);
    return local + (BigInt(localToUtcMs(this.#zone, Number(ms))) - ms) * MILLISECOND;
  }
}
