import { usedColumns, type TimeSource } from '../plan/file-columns.ts';
import type { ImportJob, ImportPlan } from '../plan/import-plan.ts';
import { timeCandidates, timeOption, type TimeCandidate } from '../plan/time-candidates.ts';
import { TimeTrial, type TrialColumns } from '../plan/time-trial.ts';
import type { CsvRecord } from '../read/record-reader.ts';
import { detached } from './record-values.ts';
import type { Row } from './row-converter.ts';

/** Another choice of the timestamp, which would have kept the rows that were refused for their times. */
export interface BetterTime {
  /** The value for the option `time`. */
  readonly option: string;
}

/** The number of recent rows that are remembered, as a multiple of the sample's rows. */
const RECENT_SAMPLES = 2;
/**
 * The gap between examined repeats, as a share of the repeats so far. The gaps thus grow, and a few
 * hundred examined repeats cover any file.
 */
const SPACING = 1 / 32;

/**
 * Detects during an import that the chosen timestamp loses rows which another column would keep.
 * The choice saw only the sample at the file's beginning, and a clock may stop later. This class
 * collects some of the rows that repeat a time, each with the row that it repeats, and tries the
 * other candidates on them.
 */
export class RepeatWatch {
  readonly #time: TimeSource;
  readonly #rivals: readonly TimeCandidate[];
  readonly #columns: TrialColumns;
  readonly #sample: readonly CsvRecord[];
  /** The rows of the sample stay in the first slots. Later rows take the others in turn. */
  readonly #records: CsvRecord[] = [];
  readonly #ms: Float64Array;
  readonly #tableIds: Int32Array;
  #slot = -1;
  /** By line. */
  readonly #examined = new Map<number, CsvRecord>();
  #repeats = 0;
  #nextExamined = 1;

  private constructor(
    time: TimeSource,
    rivals: readonly TimeCandidate[],
    columns: TrialColumns,
    sample: readonly CsvRecord[],
  ) {
    this.#time = time;
    this.#rivals = rivals;
    this.#columns = columns;
    this.#sample = sample;
    const slots = Math.max(1, sample.length) * (1 + RECENT_SAMPLES);
    this.#ms = new Float64Array(slots);
    this.#tableIds = new Int32Array(slots);
  }

  /** Undefined if the file has no other times, or if an option has chosen among them. */
  static of(plan: ImportPlan, { options }: ImportJob): RepeatWatch | undefined {
    if (options.time !== undefined || options.time_format !== undefined) return undefined;
    const time = plan.columns.find(({ role }) => role === 'time')!;
    const columns = usedColumns(plan.fileColumns, options);
    const { sample } = plan.file;
    const rivals = timeCandidates(columns, sample, options).filter(
      (rival) => timeOption(rival.time) !== timeOption(time),
    );
    if (rivals.length === 0) return undefined;
    const keys = plan.columns
      .filter(({ role }) => role === 'tag' || role === 'tbname')
      .map(({ source }) => source);
    return new RepeatWatch(time, rivals, { columns, keys }, sample);
  }

  /** Remembers a valid row. */
  add(record: CsvRecord, { ms, destination }: Row): void {
    this.#slot = this.#slot + 1 < this.#ms.length ? this.#slot + 1 : this.#sample.length;
    this.#records[this.#slot] = record;
    this.#ms[this.#slot] = ms;
    this.#tableIds[this.#slot] = destination.seen.id;
  }

  /** Takes an added row that repeats a time. */
  addRepeat({ line, ms, destination }: Row): void {
    this.#repeats++;
    if (this.#repeats < this.#nextExamined) return;
    this.#nextExamined += Math.ceil(this.#repeats * SPACING);
    // A row at a change of clocks is held back, so the newest record may be another row's. Such a
    // repeat is not examined.
    const record = this.#records[this.#slot]!;
    if (record.line !== line) return;
    let slot = this.#ms.indexOf(ms);
    while (slot >= 0 && (slot === this.#slot || this.#tableIds[slot] !== destination.seen.id))
      slot = this.#ms.indexOf(ms, slot + 1);
    // The row that it repeats is no longer remembered.
    if (slot < 0) return;
    this.#examine(this.#records[slot]!);
    this.#examine(record);
  }

  /** Undefined if no rows repeat, or if no other candidate is a better timestamp for them. */
  betterTime(): BetterTime | undefined {
    if (this.#examined.size === 0) return undefined;
    const atStart = new TimeTrial(this.#sample, this.#columns);
    const amongRepeats = new TimeTrial([...this.#examined.values()], this.#columns);
    const lostAtStart = (time: TimeSource): number => this.#sample.length - atStart.keptRows(time);
    const better = this.#rivals.find(
      (rival) =>
        // A rival must also lose at most half as many rows in the sample. For example, end times
        // tell apart the trips that start together, but repeat just as often among other trips.
        lostAtStart(rival.time) * 2 <= lostAtStart(this.#time) &&
        amongRepeats.verdict(this.#time, rival) !== 'stays',
    );
    return better && { option: timeOption(better.time) };
  }

  #examine(record: CsvRecord): void {
    if (this.#examined.has(record.line)) return;
    const fields = record.fields.map((field) => (field === null ? null : detached(field)));
    this.#examined.set(record.line, { ...record, fields });
  }
}
