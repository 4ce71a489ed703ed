/** Finds the lines that may be a header, and describes each without comparing it to the others. */
import { mentionsZone } from '../time/header-hints.ts';
import { fieldKind, hintsAtTime, isTimeName } from '../values/field-kind.ts';
import { filledWidth, isComment, isValue, startsWithDigit } from './lines.ts';
import { withoutUnit } from './names.ts';
import type { CsvRecord } from './record-reader.ts';
import type { RowShape } from './row-shape.ts';

/** Words that the time column's heading may have besides those for "time" or "date". */
const TIME_QUALIFIER = /^(?:and|und|&|\/|stamp|local|utc)$/i;
/** Headings of row numbers. */
const COUNTER_NAME =
  /^(?:#|n|n[or]\.?|num(?:ber)?|id|idx|index|row|line|rec(?:ord)?|seq|scan|序号)$/i;
const TIME_OF_DAY = /^\d\d?:\d\d/;
/** What a line of units may have in the time column. */
const TIME_UNIT = /^[([]?(?:units?|einheit|单位|utc|[mun]?s|sec|-|yyyy.*|dd.mm.*|hh:mm.*)?[)\]]?$/i;
const UNIT = /^[([]|[°%/²³]|^(?:[mkM]?(?:Wh?|V|A|Pa|Hz|bar)|hPa|[CFK]|[mck]?m|pp[mb]|-)$/;

/** What is known about a file before its header is chosen. */
export interface HeaderClues {
  readonly shape: RowShape;
  /** The number of columns, up to the last one in which the rows have values. */
  readonly filled: number;
  /** Looks up a heading among the columns of the table, if that exists. The timestamp is 0. */
  readonly tableColumnOf: (heading: string | null) => number | undefined;
}

/** One way to read a line as the header. */
export interface HeaderCandidate {
  /** The line's fields. If `isShifted`, an empty field is inserted for the first column. */
  readonly record: CsvRecord;
  /** The line has no field for the first column, as when R writes row numbers. */
  readonly isShifted: boolean;
  /** The number of distinct text headings of filled columns, except for times and row numbers. */
  readonly names: number;
  /** How many of the table's columns, other than the timestamp, the line names. */
  readonly tableNames: number;
  /** The time column's heading has a word for time, or is the name of the table's timestamp. */
  readonly namesTime: boolean;
  /** The time column's heading only suggests a time, as `Stamp` and `created_at` do. */
  readonly hintsAtTime: boolean;
  /**
   * The headings seem to lie one column too far left: they end before the rows do, and the column
   * of row numbers has a heading that does not suit row numbers.
   */
  readonly isDisplaced: boolean;
  /** The line has a date, a time, or a label such as `Site:` or `Time zone`. */
  readonly isLikeTitle: boolean;
  readonly isLikeUnits: boolean;
}

/** The ways in which a line may name the columns; none for most lines. */
export function candidatesOf(record: CsvRecord, clues: HeaderClues): HeaderCandidate[] {
  if (record.isBroken) return [];
  const candidates: HeaderCandidate[] = [];
  if (mayNameColumns(record, clues)) candidates.push(candidateOf(record, clues));
  const dated = datedCandidate(record, clues);
  if (dated !== undefined) candidates.push(dated);
  const shifted = shiftedCandidate(record, clues);
  if (shifted !== undefined) candidates.push(shifted);
  return candidates;
}

/** Describes a line whose fields are over the columns that they name. */
export function candidateOf(record: CsvRecord, clues: HeaderClues): HeaderCandidate {
  const { shape, filled, tableColumnOf } = clues;
  const { fields } = record;
  const overTimes = fields[shape.timeColumn] ?? '';
  const firstNamed = shape.hasRowNumbers ? 1 : 0;
  const words = fields.filter(
    (field, column): field is string =>
      column !== shape.timeColumn &&
      column >= firstNamed &&
      column < filled &&
      fieldKind(field) === 'text',
  );
  const tableColumns = fields
    .map(tableColumnOf)
    .filter((column) => column !== undefined && column !== 0);
  const names = new Set(words).size;
  const units = words.filter((word) => UNIT.test(word) || TIME_UNIT.test(word)).length;
  const label = fields.find((field) => field !== null) ?? '';
  const isLabelled = label.endsWith(':') || (names === 1 && mentionsZone(label));
  return {
    record,
    isShifted: false,
    names,
    tableNames: new Set(tableColumns).size,
    namesTime: isTimeName(overTimes) || tableColumnOf(overTimes) === 0,
    // A heading of several words, such as `Exported at`, is more likely the start of a title.
    hintsAtTime: hintsAtTime(overTimes) && wordsOf(overTimes).length === 1,
    isDisplaced:
      shape.hasRowNumbers && filledWidth(record) < filled && !COUNTER_NAME.test(fields[0] ?? '#'),
    isLikeTitle: isLabelled || fields.some(isTime),
    isLikeUnits: TIME_UNIT.test(overTimes) && units * 2 > words.length,
  };
}

/**
 * Returns how many of the table's columns a line names. The count is 0 unless the line has two such
 * names, or one and a heading for the time: `sensor,temp` is more likely a remark than a header.
 */
export function knownNames({ tableNames, namesTime }: HeaderCandidate): number {
  return tableNames + Number(namesTime) >= 2 ? tableNames : 0;
}

/** Whether a line would be taken for a header wherever it stood. */
export function isEvidentHeader(candidate: HeaderCandidate, { shape }: HeaderClues): boolean {
  if (knownNames(candidate) > 0) return true;
  if (candidate.names === 0 || candidate.isLikeTitle) return false;
  return candidate.hintsAtTime || hasTimeHeading(candidate, shape);
}

/** Whether a line has the units or a translation of the header directly above it. */
export function annotates(
  line: HeaderCandidate,
  main: HeaderCandidate,
  clues: HeaderClues,
): boolean {
  const surplus = filledWidth(main.record) - filledWidth(line.record);
  if (main.isLikeTitle || main.isShifted || surplus < 0) return false;
  if (line.isLikeUnits) return main.hintsAtTime || hasTimeHeading(main, clues.shape);
  if (surplus > 0 || main.names < line.names || isComment(main.record)) return false;
  return hasTimeHeading(main, clues.shape);
}

/** Whether a line has a different word for each column. */
export function isListOfNames({ record }: HeaderCandidate, { filled }: HeaderClues): boolean {
  const words = record.fields.filter((field) => fieldKind(field) === 'text');
  return new Set(words).size === filled;
}

/** Whether a line is rather a damaged row than a header: it has a value, and no heading of times. */
export function isLikeRow(candidate: HeaderCandidate): boolean {
  const { record, namesTime, hintsAtTime: hints } = candidate;
  return !namesTime && !hints && knownNames(candidate) === 0 && record.fields.some(isValue);
}

/**
 * Whether the time column's heading consists only of words for a time. `Date and time (UTC)` does,
 * but `Export date` and `Date:` do not.
 */
export function hasTimeHeading({ record }: HeaderCandidate, { timeColumn }: RowShape): boolean {
  const heading = record.fields[timeColumn] ?? '';
  const isOfTime = (word: string): boolean =>
    TIME_QUALIFIER.test(word) || (isTimeName(word) && !/:|zone/i.test(word));
  return isTimeName(heading) && wordsOf(heading).every(isOfTime);
}

/**
 * Whether a line is worded like a header and not like prose: each field is a single word, or the
 * time column has a short heading such as `Start time` (but not `Time series of hall 2`).
 */
export function isTerse({ record }: HeaderCandidate, { timeColumn }: RowShape): boolean {
  const overTimes = wordsOf(record.fields[timeColumn] ?? '');
  return isListOfWords(record) || (overTimes.length <= 2 && isTimeName(overTimes.at(-1) ?? ''));
}

/**
 * Whether the line's only match with the table is in the wrong place: it stands above the times,
 * but names a column other than the timestamp.
 */
export function misplacesColumn(
  { record, tableNames }: HeaderCandidate,
  clues: HeaderClues,
): boolean {
  if (tableNames > 1) return false;
  const { timeColumn } = clues.shape;
  const heading = record.fields[timeColumn] ?? '';
  const column = clues.tableColumnOf(heading) ?? 0;
  return column !== 0 && column !== timeColumn && !isTimeName(heading);
}

/** Inserts an empty first field into a header line that lacks one. */
export function shiftedRecord(record: CsvRecord): CsvRecord {
  const { fields, line, isBroken } = record;
  return { fields: [null, ...fields.slice(0, filledWidth(record))], line, isBroken };
}

function mayNameColumns(record: CsvRecord, { shape, filled }: HeaderClues): boolean {
  const key = record.fields[shape.keyColumn] ?? null;
  if (record.fields.length < filled || startsWithDigit(key)) return false;
  if (!record.fields.some((field) => fieldKind(field) === 'text')) return false;
  // A title that a spreadsheet padded with separators names only its first column.
  return filledWidth(record) * 2 > filled || filled <= 1 || isTimeName(key ?? '');
}

/** A header with a date in place of the heading of the times, such as `2024-09-14,Temp,RH`. */
function datedCandidate(record: CsvRecord, clues: HeaderClues): HeaderCandidate | undefined {
  const { shape, filled } = clues;
  if (fieldKind(record.fields[shape.timeColumn] ?? null) !== 'date') return undefined;
  if (filledWidth(record) !== filled || !shape.hasWordsForNumbers(record)) return undefined;
  const fields = record.fields.with(shape.timeColumn, null);
  // A row may have words too, as in `2024-09-14 08:00,off,off`.
  if (new Set(fields.slice(0, filled)).size < filled || fields.some(isValue)) return undefined;
  const candidate = candidateOf({ ...record, fields }, clues);
  if (candidate.isLikeTitle) return undefined;
  return knownNames(candidate) > 0 || !shape.hasTypicalTime(record) ? candidate : undefined;
}

/** A header that names all columns but the first, as R's `write.table` writes it. */
function shiftedCandidate(record: CsvRecord, clues: HeaderClues): HeaderCandidate | undefined {
  const { shape, filled } = clues;
  const headings = record.fields.slice(0, filledWidth(record));
  if (headings.length !== filled - 1 || isComment(record)) return undefined;
  if (!headings.every((heading) => fieldKind(heading) === 'text')) return undefined;
  // The line lacks its last heading instead of its first, so it must not be shifted.
  if (lacksLastName(headings, shape)) return undefined;
  const candidate = { ...candidateOf(shiftedRecord(record), clues), isShifted: true };
  if (knownNames(candidate) === filled - 1) return candidate;
  if (candidate.isLikeTitle) return undefined;
  // The unnamed first column may label the rows with text instead of numbers.
  if (hasTimeHeading(candidate, shape) && shape.hasRowNames) return candidate;
  // Without a clear heading for the time, the line could be a title, so require row numbers.
  if (!shape.hasRowNumbers) return undefined;
  const isTimeNamed = candidate.namesTime || candidate.hintsAtTime;
  return isTimeNamed || knownNames(candidate) > 0 || isListOfWords(record) ? candidate : undefined;
}

/** Whether the heading of the times is in its place, and a shift would put it over other values. */
function lacksLastName(headings: readonly (string | null)[], shape: RowShape): boolean {
  const { timeColumn } = shape;
  const before = headings[timeColumn - 1] ?? '';
  if (isTimeName(before) || hintsAtTime(before) || shape.hasTimesIn(timeColumn + 1)) return false;
  return isTimeName(headings[timeColumn] ?? '');
}

function wordsOf(heading: string): string[] {
  return withoutUnit(heading)
    .split(/[#\s]+/)
    .filter((word) => word !== '');
}

function isListOfWords(record: CsvRecord): boolean {
  const isWord = (field: string | null): boolean =>
    !isValue(field) && wordsOf(field ?? '').length <= 1;
  return !isComment(record) && record.fields.every(isWord);
}

function isTime(field: string | null): boolean {
  return fieldKind(field) === 'date' || TIME_OF_DAY.test(field ?? '');
}
