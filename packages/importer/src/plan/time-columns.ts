/** Chooses the timestamp among the columns of a file, by the rows that each candidate would keep. */
import { ImportError } from '../import-error.ts';
import type { ImportOptions } from '../options.ts';
import type { CsvRecord } from '../read/record-reader.ts';
import { isTimeName } from '../values/field-kind.ts';
import { columnNamed, partsOf, type FileColumn, type TimeSource } from './file-columns.ts';
import { completes, timeCandidates, timeOption, type TimeCandidate } from './time-candidates.ts';
import { Certainty, certaintyOf, isSecondary } from './time-names.ts';
import { listedTime, unusedClockNotes } from './time-parts.ts';
import { MIN_GAIN, TimeTrial, type TrialColumns } from './time-trial.ts';

/** The chosen columns, and notes that name the alternatives. */
export interface TimeChoice extends TimeSource {
  readonly notes: readonly string[];
}

/** What the choice of a time rests on. */
export interface TimeClues extends TrialColumns {
  readonly sample: readonly CsvRecord[];
  readonly options: ImportOptions;
  /** The table exists, and has no columns of its own for the file's columns that are offered. */
  readonly areUnplaced?: boolean;
}

/**
 * The columns that the option `time` names, else the best of those `offered`; undefined if none has
 * times. Throws ImportError if the user must choose.
 */
export function findTime(offered: readonly FileColumn[], clues: TimeClues): TimeChoice | undefined {
  const { options, sample } = clues;
  const listed = options.time?.map((name) => columnNamed(offered, name, 'time')) ?? [];
  if (listed.length > 0)
    return { ...listedTime(listed, offered, sample, options.time_format), notes: [] };

  const candidates = timeCandidates(offered, sample, options);
  let [chosen] = candidates;
  if (chosen === undefined) return undefined;
  const trial = new TimeTrial(sample, clues);
  for (const rival of candidates.slice(1)) {
    // If the table has no column for a time of day, that can only be stored as part of the time.
    const isNeeded =
      clues.areUnplaced === true && chosen.coarser === undefined && completes(rival, chosen.time);
    const isBetter =
      isNeeded ||
      hasBetterName(rival, chosen.time, trial) ||
      trial.verdict(chosen.time, rival) === 'yields';
    if (isBetter) chosen = rival;
  }
  checkAgainst(chosen.time, candidates, trial);
  return { ...chosen.time, notes: notesOn(chosen, candidates, offered) };
}

/**
 * Checks a timestamp that was chosen only by its position. Throws ImportError if it loses rows that
 * other columns would keep.
 */
export function checkPlacedTime(time: TimeSource, clues: TimeClues): void {
  const { columns, sample, options } = clues;
  checkAgainst(time, timeCandidates(columns, sample, options), new TimeTrial(sample, clues));
}

function checkAgainst(
  time: TimeSource,
  candidates: readonly TimeCandidate[],
  trial: TimeTrial,
): void {
  const own = timeOption(time);
  const rival = candidates.find(
    (one) => timeOption(one.time) !== own && trial.verdict(time, one) !== 'stays',
  );
  if (rival === undefined) return;
  const other = timeOption(rival.time);
  const pattern = rival.needsPattern === true ? ' and time_format' : '';
  throw new ImportError(
    `a table keeps one row per timestamp, and among the first rows, ${own} would keep ${trial.keptRows(time)} but ${other} would keep ${trial.keptRows(rival.time)}; ` +
      `set time='${other}'${pattern}, or time='${own}' if the rows really repeat, or tags='<column>' if a column names their devices`,
  );
}

/**
 * Whether a rival has more distinct times and a clearer name than the time chosen so far. It then
 * wins even if several devices would explain the repeats of the chosen time.
 */
function hasBetterName(rival: TimeCandidate, time: TimeSource, trial: TimeTrial): boolean {
  const other = rival.time.source;
  const chosen = time.source;
  if (rival.isDoubtful || other === chosen) return false;
  // Numbers without a word for time in their name can win only by the rows that they keep.
  if (!other.profile.isDate && !isTimeName(other.heading)) return false;
  // With tags, a time with fewer distinct values may still keep more rows, so check the rows first.
  if (trial.keptRows(rival.time) < trial.keptRows(time)) return false;
  const otherTimes = trial.distinctTimes(rival.time);
  const chosenTimes = trial.distinctTimes(time);
  const otherCertainty = certaintyOf(other.heading);
  const chosenCertainty = certaintyOf(chosen.heading);
  // InfluxDB's `_time` must beat `_start` even in an export of one row.
  if (otherCertainty === Certainty.plain && chosenCertainty === Certainty.none)
    return otherTimes >= chosenTimes;
  if (otherTimes === 0 || otherTimes < chosenTimes * MIN_GAIN) return false;
  if (otherCertainty !== chosenCertainty) return otherCertainty > chosenCertainty;
  // The names are equally clear. Files tend to begin with the timestamp, and it is seldom constant.
  if (other.index < chosen.index) return true;
  const isConstant = partsOf(time).every(({ profile }) => profile.distinctValues === 1);
  return isConstant && !isSecondary(other.heading);
}

/** Names the best alternative, and says how a clock was read or why none was. */
function notesOn(
  { time, coarser }: TimeCandidate,
  candidates: readonly TimeCandidate[],
  columns: readonly FileColumn[],
): string[] {
  const { source, clock, clockDigits } = time;
  const notes: string[] = [];
  const rival = candidates.find(
    (one) => !one.isDoubtful && one.coarser === undefined && one.time.source !== source,
  );
  if (rival !== undefined)
    notes.push(
      `the timestamp is column ${source.name}, not ${rival.time.source.name}; time='${timeOption(rival.time)}' overrides this for a new table`,
    );
  if (clock !== undefined && clockDigits !== undefined)
    notes.push(
      `column ${clock.name} is read as the time of day, with two digits each for the hour, the minute and any second; otherwise set time='${timeOption(time)}' and time_format`,
    );
  if (clock === undefined && coarser === undefined)
    notes.push(...unusedClockNotes(source, columns));
  return notes;
}
