/** What one database held after each statement, and which of those moments a restore must reach. */
import type { Clock } from '@tdnode/common';
import { moment as nextMoment } from '@tdnode/testcluster';

/** A child table. Each row is a number that no other row has. */
export interface Table {
  name: string;
  rows: number[];
  /** The column `w` of the rows that have been updated; in the others it is 0. */
  readonly updated: Map<number, number>;
  isDropped: boolean;
}

/** What the database and its supertable are called. */
export interface Names {
  readonly db: string;
  readonly supertable: string;
}

/** The names between two events. */
export const USUAL_NAMES: Names = { db: 'power', supertable: 'm' };

/** A time between two statements. */
export interface Moment extends Names {
  readonly time: number;
  /** As `rowsOf` returns them. */
  readonly rows: readonly string[];
  /** Whether the archive is known to cover it. Otherwise a restore may be refused. */
  isArchived: boolean;
}

/** The rows that queries see, as sorted `table:number:w`. */
export function rowsOf(tables: readonly Table[]): string[] {
  const live = tables.filter(({ isDropped }) => !isDropped);
  return live
    .flatMap(({ name, rows, updated }) =>
      rows.map((row) => `${name}:${row}:${updated.get(row) ?? 0}`),
    )
    .sort();
}

/** The model. */
export class History {
  tables: Table[] = [];
  moments: Moment[] = [];
  /** The moments that the archive will cover once it has caught up; undefined while it may have a gap. */
  #pending: Moment[] | undefined;
  readonly #clock: Clock;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get live(): Table[] {
    return this.tables.filter(({ isDropped }) => !isDropped);
  }

  /** Records the present, and waits until the clock has left it. */
  async mark(names = USUAL_NAMES): Promise<void> {
    const time = await nextMoment(this.#clock);
    const moment = { ...names, time, rows: rowsOf(this.tables), isArchived: false };
    this.moments.push(moment);
    this.#pending?.push(moment);
  }

  /** From a backup on, the archive must have no gap. */
  backedUp(): void {
    this.#pending ??= [];
  }

  /** The archive has caught up. */
  archived(): void {
    for (const moment of this.#pending?.splice(0) ?? []) moment.isArchived = true;
  }

  /**
   * The server has forgotten what it did since `time`. What the archive had not got by then never
   * happened.
   */
  rewound(time: number): void {
    this.moments = this.moments.filter((moment) => moment.isArchived || moment.time < time);
    this.#pending = undefined;
  }
}
