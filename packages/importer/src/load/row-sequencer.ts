import { cutTimeReason } from '@tdnode/common';
import type { ImportJob, ImportPlan } from '../plan/import-plan.ts';
import { checkRefusedLine } from '../plan/skipped-names.ts';
import type { CsvRecord } from '../read/record-reader.ts';
import { resolveRun } from '../time/repeated-hour.ts';
import type { TimeConverter } from '../time/time-converter.ts';
import { offsetText } from '../time/time-reading.ts';
import type { Destination } from './destinations.ts';
import { detached } from './record-values.ts';
import { RepeatWatch } from './repeat-watch.ts';
import { RowConverter, type Row } from './row-converter.ts';
import type { Tally } from './tally.ts';

/** The memory for waiting rows, and what one takes beside its values. */
const MAX_HELD_BYTES = 64 << 20;
const ROW_BYTES = 200;
const VALUE_BYTES = 16;

/**
 * Turns records into rows with their final times. When clocks go back, a local time such as 02:30
 * occurs twice. Rows in that hour are held until their table's next row outside it arrives, so that
 * their order can show which occurrence each means. Each table's rows keep their order.
 */
export class RowSequencer {
  /** The rows with the earliest and the latest time. */
  first: Row | undefined;
  last: Row | undefined;
  /** Undefined if the file has no other times. */
  readonly repeatWatch: RepeatWatch | undefined;
  /** The rows that were refused because an earlier one has their table and time. */
  conflicts = 0;
  readonly #plan: ImportPlan;
  readonly #converter: RowConverter;
  readonly #time: TimeConverter;
  readonly #tally: Tally;
  readonly #defaultPass: 'first' | 'second' | undefined;
  readonly #mayShift: boolean;
  /** Whether the option `overwrite` says which of two different rows stays. */
  readonly #hasRule: boolean;
  readonly #mergesRows: boolean;
  readonly #held = new Map<Destination, Row[]>();
  #heldBytes = 0;
  /** No row before this line is waiting. */
  #heldSince = Infinity;
  readonly #ready: Row[] = [];
  readonly #counts = { byOrder: 0, byDefault: 0, shifted: 0 };

  /** `mergesRows`: the database has `update 2`. */
  constructor(plan: ImportPlan, job: ImportJob, tally: Tally, mergesRows: boolean) {
    const { target, options } = job;
    this.repeatWatch = RepeatWatch.of(plan, job);
    this.#plan = plan;
    this.#converter = new RowConverter(plan, target);
    this.#time = this.#converter.timeConverter;
    this.#tally = tally;
    // The shell of release 0.2.0 exported an offset only for the second occurrence of a repeated
    // hour. In its files, a time without an offset is therefore the first.
    this.#defaultPass = options.repeated_hour ?? (plan.file.hasSqlLiterals ? 'first' : undefined);
    this.#mayShift = options.skipped_hour === 'shift';
    this.#hasRule = options.overwrite !== undefined;
    this.#mergesRows = mergesRows;
  }

  /**
   * Counts a record as read, and returns its row or counts it as refused. Throws ImportError if too
   * many records are refused, or if this one has the table's names in another order than assumed.
   */
  convert(record: CsvRecord): Row | undefined {
    this.#tally.read++;
    const row = this.#converter.convert(record);
    if (!('reason' in row)) {
      this.repeatWatch?.add(record, row);
      return row;
    }
    this.#tally.refuse(record.line, row.reason);
    checkRefusedLine(this.#plan.bindingsByPosition, record, this.#plan.file.layout.width);
    return undefined;
  }

  /** Returns the added rows that are ready. */
  take(): Row[] {
    if (this.#heldBytes > MAX_HELD_BYTES) return this.flush(true);
    return this.#ready.splice(0);
  }

  /** Returns the rows that were still waiting. `isPartial`: the file has more. */
  flush(isPartial: boolean): Row[] {
    for (const rows of this.#held.values()) this.#release(rows, NaN, isPartial);
    return this.#ready.splice(0);
  }

  /** The assumptions so far. */
  get notes(): string[] {
    const { byOrder, byDefault, shifted } = this.#counts;
    const twice = 'row(s) in the hour that occurs twice when clocks go back';
    const notes: string[] = [];
    if (byOrder > 0) notes.push(`${byOrder} ${twice} were placed by their order in the file`);
    if (byDefault > 0)
      notes.push(`${byDefault} ${twice} were read with repeated_hour='${this.#defaultPass}'`);
    if (shifted > 0)
      notes.push(`${shifted} row(s) in the hour that clocks skip were moved forward`);
    if (!this.#converter.destinations.repeats.isExact)
      notes.push(
        'the file is too large and unordered to find every repeated timestamp; some may be counted as written',
      );
    return notes;
  }

  /** Takes the converted rows in their order. Throws ImportError if too many are refused. */
  add(row: Row): void {
    const { destination, shiftMs } = row;
    if (shiftMs < 0) {
      if (!this.#mayShift) return this.#refuse(row);
      this.#counts.shifted++;
    }
    const run = this.#held.get(destination);
    const isInRun = run !== undefined && Math.abs(row.ms - run[0]!.ms) < shiftMs;
    if (run !== undefined && !isInRun) this.#release(run, exactMs(row), false);
    if (shiftMs <= 0) return this.#emit(row);
    row.values = row.values.map((value) => (typeof value === 'string' ? detached(value) : value));
    if (isInRun) run.push(row);
    else this.#held.set(destination, [row]);
    this.#heldBytes += bytesOf(row);
    this.#heldSince = Math.min(this.#heldSince, row.line);
  }

  #release(rows: readonly Row[], after: number, isPartial: boolean): void {
    const { destination, shiftMs } = rows[0]!;
    const times = rows.map(exactMs);
    const resolved = resolveRun({ times, shiftMs, before: destination.order, after, isPartial });
    for (const [i, row] of rows.entries()) {
      this.#heldBytes -= bytesOf(row);
      if (resolved === undefined && this.#defaultPass === undefined) {
        this.#refuse(row);
        continue;
      }
      this.#counts[resolved === undefined ? 'byDefault' : 'byOrder']++;
      if (resolved === undefined ? this.#defaultPass === 'second' : resolved[i] !== times[i]) {
        row.ms += shiftMs;
        row.time = this.#time.ticksAt(row.ms, row.nanos);
      }
      this.#emit(row);
    }
    this.#held.delete(destination);
    if (this.#held.size === 0) this.#heldSince = Infinity;
  }

  #emit(row: Row): void {
    const { destination } = row;
    // A refused row counts too: it shows that equal local times need not be an hour apart.
    destination.order.add(exactMs(row));
    const repetition = this.#converter.destinations.repeats.add(destination.seen, row);
    const isLoss = repetition === 'conflict' || (repetition === 'complement' && !this.#mergesRows);
    if (isLoss && !this.#hasRule) return this.#refuseConflict(row);
    row.doneLine = Math.min(row.line, this.#heldSince - 1);
    row.isRepeat = repetition !== 'none';
    this.#ready.push(row);
    if (this.first === undefined || isBefore(row, this.first)) this.first = row;
    if (this.last === undefined || isBefore(this.last, row)) this.last = row;
  }

  #refuseConflict(row: Row): void {
    this.conflicts++;
    this.repeatWatch?.addRepeat(row);
    const reason =
      this.#time.reduced > 0
        ? cutTimeReason(this.#plan.precision)
        : "an earlier row has the same table and time, but other values: if the file has several devices, set tags='<column>' for a new table";
    this.#tally.refuse(
      row.line,
      `${reason}; overwrite='yes' keeps the last row, and 'no' the first`,
    );
  }

  #refuse({ ms, shiftMs, line }: Row): void {
    const zone = this.#time.reading.zone!;
    const localMs = ms + zone.offsetMs(ms) + Math.min(0, shiftMs);
    const local = new Date(localMs).toISOString().slice(0, 19).replace('T', ' ');
    const problem =
      shiftMs < 0
        ? `does not exist in ${zone.name}, where clocks skip it: set skipped_hour='shift'`
        : `occurs twice in ${zone.name}, and the order of the rows does not show which is meant: set repeated_hour='first' or 'second'`;
    this.#tally.refuse(
      line,
      `${local} ${problem}, or an offset such as timezone='${offsetText(zone, ms + shiftMs)}' if the clock has no summer time`,
    );
  }
}

/** About the memory that a waiting row takes. */
function bytesOf({ values }: Row): number {
  let bytes = ROW_BYTES + VALUE_BYTES * values.length;
  for (const value of values)
    if (typeof value === 'string' || value instanceof Uint8Array) bytes += value.length;
  return bytes;
}

function exactMs({ ms, nanos }: Row): number {
  return ms + nanos / 1e6;
}

function isBefore(a: Row, b: Row): boolean {
  return (a.ms - b.ms || a.nanos - b.nanos) < 0;
}
