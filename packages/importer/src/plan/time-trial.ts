/**
 * Compares the time that is chosen so far with a *rival*, another candidate for the timestamp. A
 * table keeps one row per timestamp, so a time with repeated values loses rows.
 *
 * For example, of 12 different readings, `time` has each value twice and `received_at` has 12
 * values. So `time` keeps 6 rows and its rival keeps 12. If a column `site` tells each pair apart,
 * the rows come from two devices, and `time` stays. Otherwise the user must choose, because `time`
 * is clearly named as the time of the reading. A vaguer name, such as `analyzer_time`, would yield.
 */
import type { CsvRecord } from '../read/record-reader.ts';
import { partsOf, type FileColumn, type TimeSource } from './file-columns.ts';
import { completes, type TimeCandidate } from './time-candidates.ts';
import { isClearTime, isDeviceName, isNumberName, isRevision } from './time-names.ts';

/** What the rows say about a time and its rival: the time stays, the rival takes its place, or the user must choose. */
export type Verdict = 'stays' | 'yields' | 'undecided';

/** The columns that matter to the choice of a time. */
export interface TrialColumns {
  /** All that are imported. */
  readonly columns: readonly FileColumn[];
  /** Those that choose a row's table: its tags and its name. */
  readonly keys: readonly FileColumn[];
}

/**
 * A rival must keep this many times as many rows. A few repeated times, as when clocks go back, are
 * no reason to take another column.
 */
export const MIN_GAIN = 1.1;
/** Replaces `MIN_GAIN` for a rival that also loses rows. */
const MIN_PARTIAL_GAIN = 1.5;
/**
 * Devices explain a time's repeats if, with their column as a tag, the time keeps this share of the
 * rows that its rival keeps.
 */
const MIN_DEVICE_SHARE = 0.98;
/**
 * The share for a column that is named like a device. It is lower, since devices also send copies
 * and corrections.
 */
const MIN_NAMED_DEVICE_SHARE = 0.75;
/**
 * The most versions of one reading that copies and corrections plausibly explain. If more rows
 * share a time on average, they are taken as different readings.
 */
const MAX_VERSIONS = 3;

/** Counts how many of the given rows a table would keep under each time, and judges the losses. */
export class TimeTrial {
  readonly #rows: readonly CsvRecord[];
  readonly #columns: readonly FileColumn[];
  readonly #keys: readonly FileColumn[];
  readonly #kept = new Map<TimeSource, number>();

  constructor(rows: readonly CsvRecord[], { columns, keys }: TrialColumns) {
    this.#rows = rows;
    this.#columns = columns;
    this.#keys = keys;
  }

  /** The number of distinct values of a time, regardless of the rows' tables. */
  distinctTimes(time: TimeSource): number {
    return this.#keys.length === 0 ? this.keptRows(time) : this.#groups(partsOf(time), []).size;
  }

  /** The number of rows that would be stored: one for each table and distinct time. */
  keptRows(time: TimeSource): number {
    const kept = this.#kept.get(time) ?? this.#keptWith(time, []);
    this.#kept.set(time, kept);
    return kept;
  }

  /**
   * Decides between a time and its rival. Keeping more rows is not enough for the rival to win:
   * devices that report at the same `time` may each have their own `updated_at`, and so may the
   * corrections of one reading.
   */
  verdict(time: TimeSource, rival: TimeCandidate): Verdict {
    const kept = this.keptRows(time);
    const rivalKept = this.keptRows(rival.time);
    if (rivalKept === 0 || rivalKept < kept * MIN_GAIN) return 'stays';
    // The rival is a finer form of another candidate, but keeps no more rows than that one, which
    // is judged separately.
    if (rival.coarser !== undefined && rivalKept <= this.keptRows(rival.coarser)) return 'stays';
    // A date without its clock is incomplete, whatever else tells the rows apart.
    if (completes(rival, time)) return 'yields';
    // If the rival has many repeats too, it is no unique time either, and needs a larger gain.
    const repeatsToo = rivalKept * MIN_GAIN < this.#timedRows(rival.time);
    if (repeatsToo && rivalKept < kept * MIN_PARTIAL_GAIN) return 'stays';
    if (this.#hasDevices(time, rival.time)) return 'stays';
    const isClear = isClearTime(time.source.heading);
    const hasFewVersions = kept * MAX_VERSIONS >= rivalKept;
    const areCorrections = hasFewVersions || (isClear && kept > 1);
    if (isRevision(rival.time.source.heading) && areCorrections) return 'stays';
    // Files tend to begin with their timestamp.
    const isOvertaken = !isClear && rival.time.source.index < time.source.index;
    const mayBeCopies = !isOvertaken && rival.coarser === undefined && (isClear || hasFewVersions);
    if (mayBeCopies && this.#areCopies(time, rival.time)) return 'stays';
    if (!isClear && !rival.isDoubtful) return 'yields';
    // A single repeat may be chance, and is no reason to stop.
    return rivalKept > kept + 1 ? 'undecided' : 'stays';
  }

  /** Whether the rows that share a time differ only in their other times, so that no reading is lost. */
  #areCopies(time: TimeSource, rival: TimeSource): boolean {
    const readings = this.#othersThan(time, rival).filter(
      ({ profile }) => !profile.isDate && profile.epochUnit === undefined,
    );
    return this.#keptWith(time, readings) < this.keptRows(time) * MIN_GAIN;
  }

  /** Whether the rows that share a time are from different devices, which should be tags. */
  #hasDevices(time: TimeSource, rival: TimeSource): boolean {
    const labels = this.#othersThan(time, rival).filter((column) =>
      this.#mayBeDevice(column, time),
    );
    const tellApart = (columns: readonly FileColumn[]): boolean =>
      this.#tellApart(columns, time, rival);
    if (labels.some((column) => tellApart([column]))) return true;
    // A device may have several labels, such as a site and a number.
    const recur = labels.length > 1 && this.#groups([], labels).size * 2 <= this.#rows.length;
    return recur && tellApart(labels);
  }

  /** Whether, with these columns as tags, a time keeps about as many rows as its rival. */
  #tellApart(columns: readonly FileColumn[], time: TimeSource, rival: TimeSource): boolean {
    const kept = this.#keptWith(time, columns);
    // If many rows still share a time and these tags, the columns do not identify devices. They may
    // merely change together with the rival.
    if (kept * MAX_VERSIONS < this.#timedRows(time)) return false;
    const isNamed = columns.some(({ heading }) => isDeviceName(heading));
    // The lower share applies only if the devices separate many rows. A device that is the same in
    // nearly all rows does not explain the repeats.
    const explainsMost = kept >= this.keptRows(time) * MIN_PARTIAL_GAIN;
    const share = isNamed && explainsMost ? MIN_NAMED_DEVICE_SHARE : MIN_DEVICE_SHARE;
    return kept >= this.#keptWith(rival, columns) * share;
  }

  #mayBeDevice(column: FileColumn, time: TimeSource): boolean {
    const { heading, profile } = column;
    if (profile.isDate || profile.timesOfDay > 0 || profile.decimalDigits > 0) return false;
    const isText = Math.max(profile.pointNumbers, profile.commaNumbers) * 2 < profile.values;
    const isNamed = isDeviceName(heading);
    const isClear = isClearTime(time.source.heading);
    const isLabel = isText || isNamed || isNumberName(heading);
    if (!isLabel && !isClear) return false;
    const devices = this.#groups([], [column]).size;
    // A constant column tells no rows apart. If it is named like a device, it would still earn the
    // lower share in `#tellApart` for other labels, such as a column of remarks.
    if (devices === 1) return false;
    const recurs = devices * 2 <= this.#rows.length;
    if (recurs && isLabel) return true;
    // Any other column may hold readings or row numbers. It counts as a device only if it has at
    // most twice as many values as there are rows with one time.
    let mostAtOnce = 0;
    for (const rows of this.#groups(partsOf(time), []).values())
      mostAtOnce = Math.max(mostAtOnce, rows);
    return devices <= mostAtOnce * 2 && (isNamed || (isClear && (isText || recurs)));
  }

  #timedRows(time: TimeSource): number {
    const parts = partsOf(time);
    return this.#rows.filter(({ fields }) => hasTime(fields, parts)).length;
  }

  #othersThan(time: TimeSource, rival: TimeSource): FileColumn[] {
    const used = new Set([...partsOf(time), ...partsOf(rival), ...this.#keys]);
    return this.#columns.filter((column) => !used.has(column));
  }

  /** The rows that would be kept if these columns were tags too. */
  #keptWith(time: TimeSource, columns: readonly FileColumn[]): number {
    return this.#groups(partsOf(time), [...this.#keys, ...columns]).size;
  }

  /** The number of rows for each combination of fields. A row that lacks a part of its time is in none. */
  #groups(parts: readonly FileColumn[], others: readonly FileColumn[]): Map<string, number> {
    const groups = new Map<string, number>();
    const columns = [...parts, ...others];
    for (const { fields } of this.#rows) {
      if (!hasTime(fields, parts)) continue;
      let key = '';
      for (const { index } of columns) key += `${fields[index] ?? ''}\0`;
      groups.set(key, (groups.get(key) ?? 0) + 1);
    }
    return groups;
  }
}

/**
 * Whether a row has each part of a time. The first part must look like one, which excludes a
 * footer's words.
 */
function hasTime(fields: CsvRecord['fields'], parts: readonly FileColumn[]): boolean {
  return parts.every(({ index }, at) => {
    const field = fields[index] ?? '';
    return at === 0 ? /\d|^now/i.test(field) : field !== '';
  });
}
