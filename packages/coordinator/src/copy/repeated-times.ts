import { tableKey, type Vector } from '@tdnode/common';
import type { RowSet } from '@tdnode/contracts';
import { RowDigests, type Repeat } from './row-digests.ts';

/** The memory for sets that have not been compared, and what one takes beside its values. */
const WAITING_BYTES = 8 << 20;
const SET_BYTES = 1024;
const TABLE_BYTES = 128;
/** Of a set that leaves that memory, one row in this many is remembered. */
const SAMPLE_STRIDE = 64;
/** The rows of further tables are always compared. */
const MAX_TABLES = 50_000;

/** The times that a statement has written to one table lie in this range. */
interface TimeRange {
  min: number | bigint;
  max: number | bigint;
}

/** Rows whose times were all new when they came. */
interface WaitingSet {
  readonly set: RowSet;
  readonly times: Vector;
  readonly bytes: number;
}

/**
 * Finds rows of one statement that have the same table and timestamp. Most statements write each table
 * in the order of time, and cannot repeat one. So the sets only wait, and their digests are computed
 * when a row falls within its table's range. Of a long statement, a sample is kept, which still shows
 * a second device whose rows follow those of the first.
 */
export class RepeatedTimes {
  readonly #ranges = new Map<string, TimeRange>();
  readonly #digests = new RowDigests();
  readonly #waiting: WaitingSet[] = [];
  #waitingBytes = 0;

  /**
   * Returns a repeat among these rows, preferring one that differs. `time` names the first column.
   * The set's memory must not be reused.
   */
  add(set: RowSet, time: string): Repeat | undefined {
    const times = set.batch.columns[set.columns.findIndex(({ name }) => name === time)]!;
    if (this.#extendRanges(set, times)) {
      this.#wait({ set, times, bytes: bytesOf(set) });
      return undefined;
    }
    for (const earlier of this.#waiting.splice(0)) this.#digests.add(earlier.set, earlier.times, 1);
    this.#waitingBytes = 0;
    return this.#digests.add(set, times, 1);
  }

  #wait(waiting: WaitingSet): void {
    this.#waiting.push(waiting);
    this.#waitingBytes += waiting.bytes;
    while (this.#waitingBytes > WAITING_BYTES) {
      const { set, times, bytes } = this.#waiting.shift()!;
      this.#digests.add(set, times, SAMPLE_STRIDE);
      this.#waitingBytes -= bytes;
    }
  }

  /** Returns whether each row lies outside the range of its table's earlier rows. */
  #extendRanges({ db, tables }: RowSet, times: Vector): boolean {
    if (times.kind === 'str') return true;
    const { data } = times;
    let areNew = true;
    let row = 0;
    for (const { name, rows } of tables) {
      const range = this.#rangeOf(tableKey(db, name));
      let { min, max } = range;
      for (const end = row + rows; row < end; row++) {
        const time = data[row]!;
        areNew &&= time > max || time < min;
        if (time > max) max = time;
        if (time < min) min = time;
      }
      range.min = min;
      range.max = max;
    }
    return areNew;
  }

  #rangeOf(table: string): TimeRange {
    const known = this.#ranges.get(table);
    if (known !== undefined) return known;
    if (this.#ranges.size === MAX_TABLES) return { min: -Infinity, max: Infinity };
    const range = { min: Infinity, max: -Infinity };
    this.#ranges.set(table, range);
    return range;
  }
}

/** The error message for rows that differ, with the ways to store them. `rules` names the statements that choose one. */
export function differingRowsMessage(table: string, rules: string): string {
  return `different rows for "${table}" have the same timestamp, and a table keeps only one: declare the columns that name their source as tags, as in create table … (ts timestamp, v double) tags (device varchar(32)); use a database with a finer precision if their times were cut; or choose one row with ${rules}`;
}

function bytesOf({ tables, batch }: RowSet): number {
  let bytes = SET_BYTES + tables.length * TABLE_BYTES;
  for (const vector of batch.columns)
    bytes +=
      vector.kind === 'str'
        ? vector.bytes.byteLength + vector.offsets.byteLength
        : vector.data.byteLength;
  return bytes;
}
