/**
 * Times for rows that have none. A table has one row per time, so each gets a later one than the
 * last, even if that is ahead of the clock. All times here are microseconds since 1970.
 */
import { ticksPerSecond, type Precision } from '@tdnode/common';
import { build } from '@tdnode/sql';
import type { Decoded, Row } from '../decode/row.ts';
import type { Message } from '../message.ts';
import { storedTimes } from './stored-times.ts';
import { selectRows, type Target } from './target.ts';

/** How far ahead of the clock a time of arrival may be stored. */
export const LEAD_MS_MAX = 600_000;
/**
 * Times that were given out ahead of the clock are dense, apart from refused rows and differences
 * between clocks. Sparser rows have times of their own, as from a device whose clock is fast.
 */
const DENSE = { stepsPerRow: 10, skew: 1e6 };
const MIN_TABLES = 100_000;
const PAGE_ROWS = 1000;

/** The search for free times in one table. `taken` has its stored times up to `through`. */
interface Search {
  last: number;
  through: number;
  taken: ReadonlySet<number>;
}

/** The last time of each table of one database. Its sources on one dnode share it. */
export class LastTimes {
  readonly #tables = new Map<string, { last: number }>();
  /** Forgotten tables have no later time. */
  #floor = 0;
  #capacity = MIN_TABLES;

  of(table: string, now: number): { last: number } {
    let entry = this.#tables.get(table);
    if (entry !== undefined) return entry;
    if (this.#tables.size >= this.#capacity) {
      this.#floor = Math.max(this.#floor, now - 1);
      for (const [name, { last }] of this.#tables) if (last < now) this.#tables.delete(name);
      this.#capacity = Math.max(MIN_TABLES, 2 * this.#tables.size);
    }
    this.#tables.set(table, (entry = { last: this.#floor }));
    return entry;
  }
}

/** Gives out the times of one run of a source. */
export class ArrivalTimes {
  readonly #target: Target;
  readonly #precision: Precision;
  /** The least time between two rows of a table. */
  readonly #step: number;
  readonly #times: LastTimes;
  /** The supertables that `#readAhead` has read. */
  readonly #known = new Set<string>();

  constructor(target: Target, precision: Precision, times: LastTimes) {
    this.#target = target;
    this.#precision = precision;
    this.#step = precision === 'ms' ? 1000 : 1;
    this.#times = times;
  }

  /**
   * Sets the time of the rows that have none yet, and returns the latest in milliseconds, or 0.
   * Throws TaosError, after which it can be called again.
   */
  async assign(messages: readonly Message[], decoded: readonly Decoded[]): Promise<number> {
    let latest = 0;
    for (let i = 0; i < messages.length; i++) {
      const { receivedMs } = messages[i]!;
      for (const row of decoded[i]!) {
        if (typeof row === 'string' || !Number.isNaN(row.seconds)) continue;
        const { key, table } = row.series;
        if (!this.#known.has(key.measurement)) await this.#readAhead(key.measurement, receivedMs);
        const entry = this.#times.of(table, receivedMs * 1000);
        const time = (entry.last = Math.max(receivedMs * 1000, entry.last + this.#step));
        setTime(row, time);
        latest = Math.max(latest, time);
      }
    }
    return latest / 1000;
  }

  /** Like `assign`, for messages that arrived earlier: each row gets the first free time from then. */
  async assignPast(messages: readonly Message[], decoded: readonly Decoded[]): Promise<void> {
    const searches = new Map<string, Search>();
    const times = new Map<Row, number>();
    // A message that a replay has rejected again follows later ones.
    const inOrder = [...messages.entries()].sort(([, a], [, b]) => a.receivedMs - b.receivedMs);
    for (const [i, { receivedMs }] of inOrder)
      for (const row of decoded[i]!) {
        if (typeof row === 'string' || !Number.isNaN(row.seconds)) continue;
        const { table } = row.series;
        if (!searches.has(table)) searches.set(table, { last: 0, through: 0, taken: new Set() });
        times.set(row, await this.#nextFree(row, receivedMs * 1000, searches.get(table)!));
      }
    for (const [row, time] of times) {
      setTime(row, time);
      const entry = this.#times.of(row.series.table, time);
      entry.last = Math.max(entry.last, time);
    }
  }

  async #nextFree({ series }: Row, from: number, search: Search): Promise<number> {
    for (let time = Math.max(from, search.last + this.#step); ; time += this.#step) {
      if (time > search.through) {
        const page = await storedTimes(this.#target, this.#precision, series, {
          fromUs: time,
          limit: PAGE_ROWS,
        });
        search.taken = new Set(page);
        search.through = page.length < PAGE_ROWS ? Infinity : page.at(-1)!;
      }
      if (!search.taken.has(time)) return (search.last = time);
    }
  }

  /** Learns the times ahead of the clock that were given out before a restart, or by another dnode. */
  async #readAhead(name: string, fromMs: number): Promise<void> {
    const { data, db, user } = this.#target;
    const [table] = await data.catalog(user).tables(db, [name]);
    if (table?.kind === 'stable') {
      const perMs = BigInt(ticksPerSecond(this.#precision) / 1000);
      const ts = build.column(table.schema.columns[0]!.name);
      const latest = build.binary(build.NOW, '+', build.duration(LEAD_MS_MAX, 'a'));
      const where = build.allOf([
        build.binary(ts, '>=', build.integer(BigInt(fromMs) * perMs)),
        build.binary(ts, '<=', latest),
      ]);
      const items = [build.TBNAME, build.call('last', ts), build.COUNT_ALL];
      const select = build.select(items, build.table(table), { where, groupBy: [build.TBNAME] });
      for await (const [child, time, count] of selectRows(this.#target, select)) {
        const ticks = BigInt(time ?? 0);
        const [from, last] = [fromMs * 1000, Number((ticks * 1000n) / perMs)];
        const filled = Number(count) * this.#step;
        const isDense = last - from <= DENSE.skew + DENSE.stepsPerRow * filled;
        const entry = this.#times.of(String(child), from);
        entry.last = Math.max(entry.last, isDense ? last : from + filled - this.#step);
      }
    }
    if (this.#known.size >= MIN_TABLES) this.#known.clear();
    this.#known.add(name);
  }
}

function setTime(row: Row, time: number): void {
  row.seconds = Math.floor(time / 1e6);
  row.nanoseconds = (time - row.seconds * 1e6) * 1000;
}
