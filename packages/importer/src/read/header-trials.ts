/**
 * Reads the sample once under each plausible header, and counts the rows that would be kept and the
 * lines that would be refused. Each such reading is a *trial*, and `header.ts` chooses among them.
 *
 *     Site,Hall 2
 *     time,temp
 *     2024-01-31 08:00,21.5
 *
 * Here lines 1 and 2 each get a trial. Both keep the same rows, and line 2 wins because it names
 * the time column.
 */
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

/** A line with more rows than this above it is part of the data, and not tried as the header. */
const MAX_ROWS_ABOVE = 3;
/** A run of more `dated` lines than this counts as rows, even if they are unlike the others. */
const MAX_DATED_TITLES = 8;
/** In a long preamble, only this many candidates at its start and at its end are tried. */
const TRIED_AT_EACH_END = 32;

/**
 * How a header's width relates to the rows'. A line with more names than most rows have fields is
 * the header of short rows, or a title that contains separators.
 */
export type Fit =
  /** The header is no wider than most rows. */
  | 'exact'
  /** The header is wider than most rows, but some rows have its width. */
  | 'longRows'
  /** The header is wider, but names the time column or a column of the table. */
  | 'named'
  /** The header is wider, and only its wording (`isTerse`) or the option `header` supports it. */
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
  /** This line has only the units or a translation of a header directly above it. */
  readonly isSubheading: boolean;
  /** A blank line separates the header from the titles above it. */
  readonly isAfterGap: boolean;
}

/** A line at the beginning of the sample. */
interface Line {
  readonly record: CsvRecord;
  /**
   * A `row` is typical of the data. A `dated` line has a value in the key column, but is otherwise
   * unlike the rows, so it may be a title. A `label` has units or the like.
   */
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
      // Choosing this line would discard the dated lines above it as titles. That is not justified
      // if the line itself looks like a damaged row.
      if (firstDated >= 0 && at > firstDated && isLikeRow(candidate)) continue;
      const fit = this.#fitOf(candidate, at, header === true);
      if (fit !== undefined) trials.push(this.#try(candidate, at, fit));
    }
    // A header above all rows keeps as many rows as a reading without a header, and also accounts
    // for its own line. So the trial without a header is not needed.
    if (trials.some(({ skippedRow }) => skippedRow === undefined)) return trials;
    // The option `header` says that there is one, although it may consist of numbers or dates.
    if (header === true && this.#lines[0]?.kind !== 'other') return this.#ofFirstLine();
    return [...trials, this.#try(undefined, -1, 'exact')];
  }

  /** The options say that the first line is the header, whatever it looks like. */
  #ofFirstLine(): Trial[] {
    const [first] = this.#lines;
    if (first === undefined) return [this.#try(undefined, -1, 'exact')];
    const shifted = first.candidates.filter(({ isShifted }) => isShifted);
    const candidates = [candidateOf(first.record, this.clues), ...shifted];
    // A line with too few fields for the rows can only be a header that lacks its first field.
    if (shifted.length > 0 && first.record.fields.length < this.clues.filled) candidates.shift();
    return candidates.map((candidate) => this.#try(candidate, 0, 'exact'));
  }

  /**
   * Undefined if the line's width or position rules it out as the header. `isPromised`: the option
   * `header` says that the file has one.
   */
  #fitOf(candidate: HeaderCandidate, at: number, isPromised: boolean): Fit | undefined {
    const { shape } = this.clues;
    const width = filledWidth(candidate.record);
    // Shifted headers come from R, which writes the first row directly below the header.
    if (candidate.isShifted && !isTimed(this.#lines[at + 1]?.kind)) return undefined;
    if (width <= shape.fields) return 'exact';
    // A wider line that is like a title, or misplaces a name, describes the file or another table.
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
    // A time that needs `time_format` may begin with a word, so any line of the usual width may be
    // a row.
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
        // The rows below a later header do not count if that header lacks the key column, and so
        // belongs to another table. Nor do they if the header on trial looks like a title.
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
