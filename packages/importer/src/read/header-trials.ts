/** Reads the sample under each plausible header, and counts what becomes of its lines. */
import type { ImportOptions } from '../options.ts';
import {
  annotates,
  candidateOf,
  candidatesOf,
  hasTimeHeading,
  isEvidentHeader,
  isLikeRow,
  isListOfNames,
  isTerse,
  misplacesColumn,
  type HeaderCandidate,
  type HeaderClues,
} from './header-candidates.ts';
import { HeaderColumns } from './header-columns.ts';
import { filledWidth, isComment, isValue, startsWithDigit, titleOf } from './lines.ts';
import { indexOfName } from './names.ts';
import type { CsvRecord } from './record-reader.ts';
import type { RowShape } from './row-shape.ts';

/** A line of names below more rows than these is part of the data. */
const MAX_ROWS_ABOVE = 3;
/** More lines in a run that have a value in the key column are rows, however unlike the others. */
const MAX_DATED_TITLES = 8;
/** Of a long preamble, so many candidates at each end are tried. */
const TRIED_AT_EACH_END = 32;

/**
 * How a header's width relates to the rows'. A line with more names than most rows have fields is
 * the header of short rows, or a title that contains separators.
 */
export type Fit =
  /** It is no wider than the rows. */
  | 'exact'
  /** It is wider, as are some rows. */
  | 'longRows'
  /** It is wider, and has a heading of times or a name of the table. */
  | 'named'
  /** It is wider, and only its wording speaks for it. */
  | 'terse';

/** What becomes of the sample under one header, or under none. */
export interface Trial {
  readonly header: HeaderCandidate | undefined;
  readonly fit: Fit;
  /** Undefined if no line is data. */
  readonly firstDataLine: number | undefined;
  /** The rows that are kept. */
  readonly rows: number;
  /** The first row above the header, which would be skipped. */
  readonly skippedRow: CsvRecord | undefined;
  /** The lines below the first line of data that are neither rows nor comments nor later headers. */
  readonly refusedLines: number;
  /** The first of these that is evidently a header, or a later header whose rows would be refused. */
  readonly refusedHeader: HeaderCandidate | undefined;
  /** The line above is a header, for which this one has units or a translation. */
  readonly isSubheading: boolean;
  /** A blank line separates it from the titles. */
  readonly isAfterGap: boolean;
}

/** A line at the beginning of the sample. */
interface Line {
  readonly record: CsvRecord;
  /** A `dated` line has a value in the key column, but is otherwise unlike the rows. A `label` has units or the like. */
  kind: 'row' | 'dated' | 'label' | 'other';
  readonly candidates: readonly HeaderCandidate[];
}

/** The trials of one sample. Only its first lines can differ between them, so the rest is merely counted. */
export class HeaderTrials {
  readonly clues: HeaderClues;
  readonly #records: readonly CsvRecord[];
  readonly #lines: readonly Line[];
  /** The widths of the rows that have more fields than most. */
  readonly #longWidths = new Set<number>();

  /** `records` has no empty ones. `tableNames`: the columns of the table, if it exists. */
  constructor(records: readonly CsvRecord[], shape: RowShape, tableNames: readonly string[]) {
    const kinds = kindsOfHead(records, shape);
    let firstRow = Math.max(0, kinds.indexOf('row'));
    while (kinds[firstRow - 1] === 'dated') firstRow--;
    const rows = records.slice(firstRow);
    this.#records = records;
    this.clues = { shape, filled: shape.filledIn(rows), tableColumnOf: indexOfName(tableNames) };
    this.#lines = kinds.map((kind, i) => ({
      record: records[i]!,
      kind,
      candidates: kind === 'row' ? [] : candidatesOf(records[i]!, this.clues),
    }));
    promoteLongRuns(this.#lines);
    for (const record of records)
      if (record.fields.length > shape.fields && startsWithDigit(record.fields[shape.keyColumn]!))
        this.#longWidths.add(filledWidth(record));
  }

  /** A trial for each header that the options allow, in the order of their lines. There is at least one. */
  run({ header, skip }: ImportOptions): Trial[] {
    if (header === true && skip !== undefined) return this.#ofFirstLine();
    const plausible = this.#lines.flatMap(({ candidates }, at) =>
      candidates.map((candidate) => ({ candidate, at })),
    );
    const firstDated = this.#lines.findIndex(({ kind }) => isTimed(kind));
    const trials: Trial[] = [];
    for (const { candidate, at } of atBothEnds(plausible)) {
      // It takes a list of names to make titles of the dated lines above it.
      if (firstDated >= 0 && at > firstDated && isLikeRow(candidate)) continue;
      const fit = this.#fitOf(candidate, at, header === true);
      if (fit !== undefined) trials.push(this.#try(candidate, at, fit));
    }
    // A header above all rows keeps as many as no header does, and explains its own line.
    if (trials.some(({ skippedRow }) => skippedRow === undefined)) return trials;
    // The promised header may consist of numbers or dates.
    if (header === true && this.#lines[0]?.kind !== 'other') return this.#ofFirstLine();
    return [...trials, this.#try(undefined, -1, 'exact')];
  }

  /** The options say that the first line is the header, whatever it looks like. */
  #ofFirstLine(): Trial[] {
    const [first] = this.#lines;
    if (first === undefined) return [this.#try(undefined, -1, 'exact')];
    const shifted = first.candidates.filter(({ isShifted }) => isShifted);
    const candidates = [candidateOf(first.record, this.clues), ...shifted];
    // A line that is too short for the rows can only be the shifted one.
    if (shifted.length > 0 && first.record.fields.length < this.clues.filled) candidates.shift();
    return candidates.map((candidate) => this.#try(candidate, 0, 'exact'));
  }

  /** Undefined for a line that its width or its place rules out. */
  #fitOf(candidate: HeaderCandidate, at: number, isPromised: boolean): Fit | undefined {
    const { shape } = this.clues;
    const width = filledWidth(candidate.record);
    // R writes nothing between the header and the rows.
    if (candidate.isShifted && !isTimed(this.#lines[at + 1]?.kind)) return undefined;
    if (width <= shape.fields) return 'exact';
    // Such a line describes the file or another table.
    if (candidate.isLikeTitle || misplacesColumn(candidate, this.clues)) return undefined;
    if (this.#headsOtherTable(at)) return undefined;
    if (this.#longWidths.has(width)) return 'longRows';
    const namesTime = candidate.hintsAtTime || hasTimeHeading(candidate, shape);
    if (namesTime || candidate.tableNames > 0) return 'named';
    return isPromised || isTerse(candidate, shape) ? 'terse' : undefined;
  }

  /** Whether a wide line has rows of its own, such as a station's position, before the readings begin. */
  #headsOtherTable(at: number): boolean {
    const { fields, keyColumn } = this.clues.shape;
    let hasOwnRow = false;
    for (const { record, kind, candidates } of this.#lines.slice(at + 1)) {
      if (kind === 'row') return false;
      if (hasOwnRow && candidates.length > 0 && filledWidth(record) <= fields) return true;
      if (kind === 'label' || !record.fields.some(isValue)) continue;
      if (filledWidth(record) > fields && !startsWithDigit(record.fields[keyColumn]!)) return true;
      hasOwnRow = true;
    }
    return false;
  }

  /** `at`: the index of the header's line, or -1. */
  #try(header: HeaderCandidate | undefined, at: number, fit: Fit): Trial {
    const start = this.#firstDataAfter(at);
    const above = this.#lines.slice(0, Math.max(0, at));
    const previous = above.at(-1);
    return {
      header,
      fit,
      firstDataLine: this.#records[start]?.line,
      skippedRow: above.find(({ kind }) => kind === 'row')?.record,
      isSubheading: header !== undefined && this.#isSubheading(header, previous),
      isAfterGap: previous !== undefined && previous.record.line + 1 < header!.record.line,
      ...this.#count(header, start),
    };
  }

  /** The index of the first line of data; the number of records if there is none. */
  #firstDataAfter(at: number): number {
    const index = this.#lines.findIndex((line, i) => i > at && this.#beginsData(line, at >= 0));
    return index < 0 ? this.#lines.length : index;
  }

  /** After a header, any line with a value is a row, even an invalid one. */
  #beginsData({ record, kind }: Line, hasHeader: boolean): boolean {
    const { shape } = this.clues;
    const { fields } = record;
    if (kind !== 'other') return kind !== 'label';
    if (isComment(record)) return false;
    if (record.isBroken) return true;
    if (hasHeader) return fields.some(startsWithDigit);
    if (fields.length < 2) return false;
    if (startsWithDigit(fields[shape.keyColumn] ?? null)) return true;
    // Times that only a pattern reads may be words.
    return fields.length === shape.fields && (!shape.hasTimes || fields.some(startsWithDigit));
  }

  #count(
    header: HeaderCandidate | undefined,
    start: number,
  ): Pick<Trial, 'rows' | 'refusedLines' | 'refusedHeader'> {
    const { keyColumn } = this.clues.shape;
    const width = header?.record.fields.length ?? 0;
    const preamble = this.#records
      .slice(0, start)
      .filter(({ line }) => line !== header?.record.line);
    const columns = header && new HeaderColumns(header.record, { width, keyColumn, preamble });
    const isRival = (later: HeaderCandidate): boolean =>
      isEvidentHeader(later, this.clues) ||
      (header === undefined && isListOfNames(later, this.clues));
    let rows = 0;
    let refusedLines = 0;
    let refusedHeader: HeaderCandidate | undefined;
    let isOwnTable = true;
    for (const { record, kind, candidates } of this.#lines.slice(start)) {
      if (kind === 'row') {
        if (isOwnTable) rows++;
      } else if (isRepeated(record, header)) {
        isOwnTable = true;
      } else if (columns?.isHeader(record) === true) {
        // A later header without the key column is that of another table, and a title has no later parts.
        const hasKey = header!.isShifted || columns.columnsOf(record).includes(keyColumn);
        isOwnTable = hasKey && !header!.isLikeTitle;
        if (!isOwnTable) refusedHeader ??= candidates[0];
      } else if (!isComment(record) && (kind !== 'dated' || candidates.length > 0)) {
        refusedLines++;
        refusedHeader ??= candidates.find(isRival);
      }
    }
    if (isOwnTable) rows += this.#records.length - this.#lines.length;
    return { rows, refusedLines, refusedHeader };
  }

  #isSubheading(header: HeaderCandidate, previous: Line | undefined): boolean {
    if (previous === undefined || previous.record.line + 1 !== header.record.line) return false;
    return previous.candidates.some((main) => annotates(header, main, this.clues));
  }
}

/** The kinds of the lines that may be a header or precede one. */
function kindsOfHead(records: readonly CsvRecord[], shape: RowShape): Line['kind'][] {
  // If no line has a value, nothing tells titles from rows.
  if (!shape.hasRows) return records.slice(0, 1).map(() => 'other');
  const kinds: Line['kind'][] = [];
  let rows = 0;
  for (const record of records) {
    if (shape.isTypical(record)) {
      kinds.push('row');
      if (++rows > MAX_ROWS_ABOVE) break;
    } else if (shape.isLabel(record)) kinds.push('label');
    else kinds.push(shape.isKeyed(record) ? 'dated' : 'other');
  }
  return kinds;
}

/** Counts the dated lines between two candidates as rows if there are too many for titles. */
function promoteLongRuns(lines: readonly Line[]): void {
  const runs: Line[][] = [[]];
  for (const line of lines) {
    if (line.candidates.length > 0) runs.push([]);
    else if (line.kind === 'dated') runs.at(-1)!.push(line);
  }
  for (const run of runs)
    if (run.length > MAX_DATED_TITLES) for (const line of run) line.kind = 'row';
}

function isTimed(kind: Line['kind'] | undefined): boolean {
  return kind === 'row' || kind === 'dated';
}

function isRepeated(record: CsvRecord, header: HeaderCandidate | undefined): boolean {
  return header !== undefined && titleOf(record) === titleOf(header.record);
}

function atBothEnds<Item>(items: readonly Item[]): readonly Item[] {
  if (items.length <= 2 * TRIED_AT_EACH_END) return items;
  return [...items.slice(0, TRIED_AT_EACH_END), ...items.slice(-TRIED_AT_EACH_END)];
}
