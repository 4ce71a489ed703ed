import type { Clock, Precision } from '@tdnode/common';
import type { CreateSource } from '@tdnode/sql';
import type { Decoded } from '../decode/row.ts';
import type { Message } from '../message.ts';
import { ArrivalTimes, type LastTimes } from './arrival-times.ts';
import { RepeatedHour } from './repeated-hour.ts';
import { TableOwners } from './table-owners.ts';
import type { Target } from './target.ts';

const REPEATED =
  'local times of the hour that a clock change repeats arrived late, and were placed by their order';

/** What a `RowPlacer` needs. */
export interface PlacerOptions {
  readonly target: Target;
  readonly clock: Clock;
  readonly source: CreateSource;
  readonly hasOldMapping: boolean;
  readonly precision: Precision;
  readonly lastTimes: LastTimes;
  /** Reports a row that is not where its user may expect it. */
  readonly note: (text: string) => void;
}

/**
 * Gives rows their final tables and times, which depend on what is stored. Its methods throw
 * TaosError, and can then be repeated.
 */
export class RowPlacer {
  readonly #note: PlacerOptions['note'];
  readonly #owners: TableOwners | undefined;
  readonly #hour: RepeatedHour | undefined;
  readonly #times: ArrivalTimes;

  constructor({ target, clock, source, hasOldMapping, precision, lastTimes, note }: PlacerOptions) {
    this.#note = note;
    if (source.table !== undefined)
      this.#owners = new TableOwners(target, clock, source, hasOldMapping);
    if (source.time?.zone !== undefined) this.#hour = new RepeatedHour(target, precision);
    this.#times = new ArrivalTimes(target, precision, lastTimes);
  }

  /** Returns the latest time of arrival that it gave to a live message in ms, or 0. */
  async place(
    messages: readonly Message[],
    decoded: readonly Decoded[],
    origin: 'live' | 'replayed',
  ): Promise<number> {
    if (this.#owners !== undefined) await this.#owners.separate(decoded, this.#note);
    if (this.#hour !== undefined && (await this.#hour.place(messages, decoded)))
      this.#note(REPEATED);
    if (origin === 'live') return this.#times.assign(messages, decoded);
    await this.#times.assignPast(messages, decoded);
    return 0;
  }
}
