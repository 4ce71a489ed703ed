/** Chooses among the trials of headers, and says so if the evidence does not decide. */
import { shown } from '../import-error.ts';
import {
  isEvidentHeader,
  knownNames,
  type HeaderCandidate,
  type HeaderClues,
} from './header-candidates.ts';
import { namesOf } from './header-columns.ts';
import type { Trial } from './header-trials.ts';
import { isComment } from './lines.ts';

/** The best trial. */
export interface HeaderChoice {
  readonly trial: Trial;
  /** Why the import must stop: another trial is close, and stores other values. */
  readonly doubt: string | undefined;
}

/** Scores a trial. A higher number, or true, is better. */
type Criterion = (trial: Trial) => number | boolean;

/** A criterion that a file without a header does not meet. */
function ofHeader(criterion: (header: HeaderCandidate) => number | boolean): Criterion {
  return ({ header }) => header !== undefined && criterion(header);
}

/** The evidence for a header, the weightiest first. Each criterion counts only where those before it are equal. */
const EVIDENCE: readonly Criterion[] = [
  ({ rows }) => rows,
  ({ isSubheading }) => !isSubheading,
  ofHeader(knownNames),
  ({ refusedHeader }) => refusedHeader === undefined,
  ({ header }) => header !== undefined,
  ({ fit }) => fit !== 'terse',
  ofHeader(({ names }) => names),
  ofHeader(({ isLikeTitle }) => !isLikeTitle),
  ofHeader(({ isDisplaced }) => !isDisplaced),
  ofHeader(({ namesTime }) => namesTime),
  // A unit such as `A` may be a column's name by chance.
  ofHeader(({ tableNames, isLikeUnits }) => (isLikeUnits ? 0 : tableNames)),
  ofHeader(({ hintsAtTime }) => hintsAtTime),
  ({ refusedLines }) => -refusedLines,
];

/** Tie-breakers for trials with equal `EVIDENCE`, taken from how files are usually written. */
const CUSTOMS: readonly Criterion[] = [
  ({ fit }) => fit === 'longRows',
  ({ fit }) => fit === 'exact',
  ofHeader(({ record }) => new Set(record.fields.filter((field) => field !== null)).size),
  ofHeader(({ record }) => !isComment(record)),
];

/** `trials` are in the order of their lines. */
export function chooseHeader(trials: readonly Trial[], clues: HeaderClues): HeaderChoice {
  let best = trials[0]!;
  for (const trial of trials.slice(1)) if (isBetter(trial, best)) best = trial;
  const doubt =
    skippedRowDoubt(best, trials) ??
    refusedHeaderDoubt(best, trials, clues) ??
    orderDoubt(best, trials);
  return { trial: best, doubt };
}

/** `later` is not from an earlier line than `best`. */
function isBetter(later: Trial, best: Trial): boolean {
  const lead = compare(later, best, EVIDENCE) || compare(later, best, CUSTOMS);
  if (lead !== 0) return lead > 0;
  // In a tie the earlier line wins, since the later one probably has units. But a blank line
  // between them marks the earlier one as a title.
  return later.isAfterGap && later.header?.record.line !== best.header?.record.line;
}

/** Positive if `a` is better, and 0 if the criteria do not tell. */
function compare(a: Trial, b: Trial, criteria: readonly Criterion[]): number {
  for (const criterion of criteria) {
    const lead = Number(criterion(a)) - Number(criterion(b));
    if (lead !== 0) return lead;
  }
  return 0;
}

/** The best header has rows above it, which would be lost. */
function skippedRowDoubt(
  { header, skippedRow }: Trial,
  trials: readonly Trial[],
): string | undefined {
  if (header === undefined || skippedRow === undefined) return undefined;
  const earlier = trials.findLast(
    (trial) => trial.header !== undefined && trial.header.record.line < skippedRow.line,
  );
  return rowAboveText(skippedRow.line, header, earlier?.header);
}

/** The best trial keeps a few more rows, but only by refusing a line that is evidently their header. */
function refusedHeaderDoubt(
  best: Trial,
  trials: readonly Trial[],
  clues: HeaderClues,
): string | undefined {
  const { header, refusedHeader } = best;
  const rival = trials.find((trial) => trial.header === refusedHeader);
  if (refusedHeader === undefined || rival?.skippedRow === undefined) return undefined;
  // If most rows precede the refused line, it is not the file's header, and there is no doubt.
  if (rival.rows * 2 < best.rows) return undefined;
  const isAsEvident =
    header !== undefined &&
    isEvidentHeader(header, clues) &&
    knownNames(header) >= knownNames(refusedHeader);
  return isAsEvident ? undefined : rowAboveText(rival.skippedRow.line, refusedHeader, header);
}

/**
 * Another line has equal evidence for being the header, and has the same names in another order.
 */
function orderDoubt(best: Trial, trials: readonly Trial[]): string | undefined {
  const { header } = best;
  if (header === undefined) return undefined;
  for (const trial of trials) {
    const other = trial.header;
    if (other === undefined || other.record.line === header.record.line) continue;
    // A line with the same names holds neither units nor a translation, so ignore `isSubheading`.
    if (compare({ ...trial, isSubheading: false }, best, EVIDENCE) !== 0) continue;
    const moved = movedHeading(header, other);
    if (moved === undefined) continue;
    const [first, second] = [header.record.line, other.record.line].sort((a, b) => a - b);
    return (
      `lines ${first} and ${second} both look like the header, but have ${shown(moved)} in different places; ` +
      `set skip=${first! - 1} or skip=${second! - 1}, and header='yes'`
    );
  }
  return undefined;
}

/** A heading that two lines have in different places, if they have the same headings. */
function movedHeading(a: HeaderCandidate, b: HeaderCandidate): string | undefined {
  const names = namesOf(a.record);
  const others = namesOf(b.record);
  if (names.toSorted().join() !== others.toSorted().join()) return undefined;
  return a.record.fields.find((field, i) => field !== null && names[i] !== others[i]) ?? undefined;
}

function rowAboveText(
  rowLine: number,
  header: HeaderCandidate,
  earlier: HeaderCandidate | undefined,
): string {
  const { line } = header.record;
  const otherwise =
    earlier === undefined ? "header='no'" : `skip=${earlier.record.line - 1} and header='yes'`;
  return (
    `line ${line} looks like the header, but line ${rowLine} above it looks like a row; ` +
    `set skip=${line - 1} to begin at line ${line}, or ${otherwise} to read line ${rowLine} as a row`
  );
}
