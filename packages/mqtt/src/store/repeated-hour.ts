/** Places local times that occur twice, when clocks are set back. All times are seconds since 1970. */
import type { Precision } from '@tdnode/common';
import type { ClockChange, Decoded, Row } from '../decode/row.ts';
import type { Message } from '../message.ts';
import { storedTimes } from './stored-times.ts';
import type { Target } from './target.ts';

/** How far a device's clock may be off. */
const SKEW = 300;
/** How far its messages may be out of order. */
const DISORDER = 60;
/** Rows that are closer than this continue each other. */
const GAP = 900;
const TABLES_MAX = 100_000;

/** The two latest times of a table before the end of the repeated hour. */
interface History {
  last: number;
  before: number;
}

/** Chooses between the two occurrences, by the time of arrival and the order of a table's rows. */
export class RepeatedHour {
  readonly #target: Target;
  readonly #precision: Precision;
  readonly #histories = new Map<string, History>();

  constructor(target: Target, precision: Precision) {
    this.#target = target;
    this.#precision = precision;
  }

  /**
   * Returns whether a choice is not borne out by the time of arrival. Throws TaosError, after which
   * it can be called again.
   */
  async place(messages: readonly Message[], decoded: readonly Decoded[]): Promise<boolean> {
    // The rows of earlier batches are stored, so their times can be read again.
    if (this.#histories.size > TABLES_MAX) this.#histories.clear();
    let isUncertain = false;
    for (let i = 0; i < messages.length; i++)
      for (const row of decoded[i]!) {
        if (typeof row === 'string' || row.repeat === undefined) continue;
        const arrival = messages[i]!.receivedMs / 1000;
        const history = await this.#historyOf(row, row.repeat);
        if (isSecond(row.seconds, row.repeat, arrival, history))
          row.seconds += row.repeat.shiftSeconds;
        row.repeat = undefined;
        if (Math.abs(arrival - row.seconds) > SKEW) isUncertain = true;
        if (row.seconds <= history.last) continue;
        history.before = history.last;
        history.last = row.seconds;
      }
    return isUncertain;
  }

  async #historyOf({ series }: Row, { atSeconds, shiftSeconds }: ClockChange): Promise<History> {
    const key = `${atSeconds} ${series.table}`;
    const known = this.#histories.get(key);
    if (known !== undefined) return known;
    const range = { beforeUs: (atSeconds + shiftSeconds) * 1e6, limit: 2 };
    const times = await storedTimes(this.#target, this.#precision, series, range);
    const [last = -Infinity, before = -Infinity] = times.map((us) => Math.floor(us / 1e6));
    const history = { last, before };
    this.#histories.set(key, history);
    return history;
  }
}

function isSecond(
  first: number,
  change: ClockChange,
  arrival: number,
  { last, before }: History,
): boolean {
  const second = first + change.shiftSeconds;
  // It has not come yet.
  if (second > arrival + SKEW) return false;
  // The device's clock has gone back.
  if (last >= change.atSeconds || first < last - DISORDER) return true;
  // The same time again is the next reading of an hourly device, and else belongs to the last one.
  if (first <= last) return last - before > GAP;
  // A backlog that is an hour late continues the earlier rows; a live message after a silence does not.
  return arrival - second <= SKEW && first - last > GAP;
}
