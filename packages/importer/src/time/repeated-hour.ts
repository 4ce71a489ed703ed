/**
 * When clocks go back, they pass through an hour twice, and its local times have two readings. The
 * order of a table's rows shows which is meant. A run is a table's consecutive rows in that hour.
 */

/** Steps that go the other way, or nowhere, are exceptions up to this share. */
const MAX_EXCEPTIONS = 0.1;
/** Steps count as equal if they differ by no more than this share. */
const MAX_JITTER = 0.02;

/** The order of one table's rows so far. Times are milliseconds, and NaN where there is no row. */
export class RowOrder {
  last = NaN;
  beforeLast = NaN;
  #rises = 0;
  #falls = 0;
  #ties = 0;

  add(ms: number): void {
    if (ms === this.last) {
      this.#ties++;
      return;
    }
    if (ms > this.last) this.#rises++;
    else if (ms < this.last) this.#falls++;
    this.beforeLast = this.last;
    this.last = ms;
  }

  /** 1 if time moves forwards, -1 if backwards; both before the second row, and neither if the rows are unsorted. */
  get directions(): (1 | -1)[] {
    const limit = (this.#rises + this.#falls) * MAX_EXCEPTIONS;
    return ([1, -1] as const).filter((sign) => (sign > 0 ? this.#falls : this.#rises) <= limit);
  }

  /** Whether equal times are usual, so that they are no sign of a second pass. */
  get hasTies(): boolean {
    return this.#ties > (this.#rises + this.#falls) * MAX_EXCEPTIONS;
  }
}

/** A run and its surroundings. */
export interface Run {
  /** The rows' times if they are in the first pass. */
  readonly times: readonly number[];
  /** How much later the second pass is. */
  readonly shiftMs: number;
  readonly before: RowOrder;
  /** The time of the table's next row; NaN if it has none. */
  readonly after: number;
  /** The run goes on, but is too long to hold. It is assumed to follow the previous row without a gap. */
  readonly isPartial: boolean;
}

/** The true times of a run's rows; undefined if their order leaves several readings, or none. */
export function resolveRun(run: Run): readonly number[] | undefined {
  const { before, isPartial } = run;
  const readings = before.directions.flatMap((direction) => readingsOf(run, direction));
  if (readings.length === 1) return readings[0];
  if (isPartial && !Number.isNaN(before.last)) {
    const distance = (times: readonly number[]): number => Math.abs(times.at(-1)! - before.last);
    return readings.sort((a, b) => distance(a) - distance(b))[0];
  }
  const even = readings.filter((times) => isEvenlySpaced(times, run));
  return even.length === 1 ? even[0] : undefined;
}

/** The readings under which time moves forwards (1) or backwards (-1) from row to row. */
function readingsOf({ times, shiftMs, before, after }: Run, direction: 1 | -1): number[][] {
  const reversals: number[] = [];
  const ties: number[] = [];
  for (let i = 1; i < times.length; i++) {
    const step = (times[i]! - times[i - 1]!) * direction;
    if (step < 0) reversals.push(i);
    else if (step === 0 && !before.hasTies) ties.push(i);
  }
  const reading = (hasChanged: (row: number) => boolean): number[] =>
    times.map((ms, i) => (hasChanged(i) === direction > 0 ? ms + shiftMs : ms));
  const changingAt = (row: number): number[] => reading((i) => i >= row);
  const changes = reversals.length > 0 ? reversals : ties;
  let readings: number[][] = [];
  if (changes.length === 1) readings = [changingAt(changes[0]!)];
  else if (changes.length === 0) {
    // Clocks changed before the run, after it, or in a gap. The first gap stands for all,
    // since a longer run with a gap has no even steps.
    const gap = times.findIndex((ms) => ms !== times[0]);
    readings = [0, times.length, ...(gap < 0 ? [] : [gap])].map(changingAt);
  }
  // Files that are sorted by local time have 02:00, 02:00, 02:15, 02:15.
  else if (changes === ties && ties.length * 2 === times.length && ties.every((i) => i % 2 === 1))
    readings = [reading((i) => i % 2 === 1)];
  const isInOrder = (a: number, b: number): boolean => !((b - a) * direction <= 0);
  return readings.filter((one) => isInOrder(before.last, one[0]!) && isInOrder(one.at(-1)!, after));
}

function isEvenlySpaced(times: readonly number[], { before, after, shiftMs }: Run): boolean {
  const all = [before.beforeLast, before.last, ...times, after].filter((ms) => !Number.isNaN(ms));
  const [first = 0, ...steps] = all.slice(1).map((ms, i) => ms - all[i]!);
  const jitter = Math.min(Math.abs(first), shiftMs) * MAX_JITTER;
  return steps.length > 0 && steps.every((step) => Math.abs(step - first) <= jitter);
}
