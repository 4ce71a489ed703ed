/** What the values of a column, in the file's order, show about dates that have two readings. Memory is constant. */
import { MS_PER_DAY } from '@tdnode/common';
import type { Example } from '../import-error.ts';
import { DATE_ORDERS, msOfDay, parseDate, type DateOrder, type DateTime } from './dates.ts';

/** Fewer changes of date may be sorted by chance. */
const MIN_SORTED_STEPS = 3;
/** A few mistyped dates do not outweigh rows that continue across midnight. */
const MIN_VALID_SHARE = 0.9;

/** The dates of a column under one order. */
class DateSequence {
  valid = 0;
  /** Changes of date at which the rows keep their pace, as from 23:45 to 00:00 of the next day. */
  midnights = 0;
  #minMs = Infinity;
  #maxMs = -Infinity;
  #rises = 0;
  #falls = 0;
  #lastMs = NaN;
  #paceMs = 0;

  add(ms: number): void {
    const days = Math.floor(ms / MS_PER_DAY) - Math.floor(this.#lastMs / MS_PER_DAY);
    const stepMs = Math.abs(ms - this.#lastMs);
    this.#lastMs = ms;
    this.#minMs = Math.min(this.#minMs, ms);
    this.#maxMs = Math.max(this.#maxMs, ms);
    if (this.valid++ === 0 || stepMs === 0) return;
    if (days > 0) this.#rises++;
    if (days < 0) this.#falls++;
    if (days !== 0 && stepMs <= 1.5 * this.#paceMs) this.midnights++;
    this.#paceMs = days === 0 ? stepMs : 0;
  }

  get isSorted(): boolean {
    return this.#rises === 0 || this.#falls === 0;
  }

  get spanMs(): number {
    return this.#maxMs - this.#minMs;
  }

  get changes(): number {
    return this.#rises + this.#falls;
  }
}

/** Evidence for the order of day, month and year. */
export class DateOrderEvidence {
  readonly #under = { dmy: new DateSequence(), mdy: new DateSequence(), ymd: new DateSequence() };
  /** For two orders, a date that they read differently. */
  readonly #disagreements = new Map<string, Example>();
  /** Dates such as 01.02.2024 have the day first by convention. */
  #isDotted = false;

  /** Returns one of the readings of a date, if it has any. */
  add(text: string, line: number): DateTime | undefined {
    const readings = DATE_ORDERS.flatMap((order) => {
      const date = parseDate(text, order);
      return date === undefined ? [] : [{ order, date }];
    });
    this.#isDotted ||= /^\d\d?\. ?\d\d?\. ?\d{4}/.test(text);
    for (const a of readings) {
      this.#under[a.order].add(a.date.localMs);
      for (const b of readings) {
        if (a.date.localMs !== b.date.localMs && !this.#disagreements.has(a.order + b.order))
          this.#disagreements.set(a.order + b.order, { text, line });
      }
    }
    return readings[0]?.date;
  }

  /** The orders that remain possible. `stated` is the header's, which counts unless the values contradict it. */
  orders(stated?: DateOrder): readonly DateOrder[] {
    const under = this.#under;
    const most = Math.max(...DATE_ORDERS.map((order) => under[order].valid));
    const plausible = DATE_ORDERS.filter((order) => under[order].valid >= most * MIN_VALID_SHARE);
    const continuous = plausible.filter((order) => under[order].midnights > 0);
    const valid = plausible.filter((order) => under[order].valid === most);
    if (stated !== undefined && valid.includes(stated)) return [stated];
    if (continuous.length === 1) return continuous;
    if (this.#isDotted && valid.includes('dmy')) return ['dmy'];
    // Dates that were sorted as text are in order under a wrong reading, but further apart.
    const sorted = valid.find(
      (a) =>
        under[a].isSorted &&
        under[a].changes >= MIN_SORTED_STEPS &&
        valid.every((b) => b === a || (!under[b].isSorted && under[a].spanMs < under[b].spanMs)),
    );
    return sorted === undefined ? valid : [sorted];
  }

  /** A date that two of these orders read differently. */
  disagreement(orders: readonly DateOrder[]): Example | undefined {
    const pairs = orders.flatMap((a) => orders.map((b) => this.#disagreements.get(a + b)));
    return pairs.find((example) => example !== undefined);
  }
}

/** Evidence for whether `05:00-06:00` is a period, or a time with a UTC offset. */
export class PeriodEvidence {
  /** The first value that is, or may be, a period. */
  example: Example | undefined;
  /** The values that suggest periods, less those that suggest offsets. */
  lead = 0;
  #startMs = NaN;
  #endMs = NaN;

  add({ localMs, offsetMs, mayBePeriod }: DateTime, text: string, line: number): void {
    if (mayBePeriod !== true) return;
    this.example ??= { text, line };
    const startMs = msOfDay(localMs);
    const endMs = -(offsetMs ?? NaN);
    const isSameEnd = endMs === this.#endMs;
    const isAdjacent = !isSameEnd && (startMs === this.#endMs || endMs === this.#startMs);
    if (offsetMs === undefined || isAdjacent) this.lead++;
    else if (endMs <= startMs || (isSameEnd && startMs !== this.#startMs) || /\dT/.test(text))
      this.lead--;
    this.#startMs = startMs;
    this.#endMs = endMs;
  }
}
