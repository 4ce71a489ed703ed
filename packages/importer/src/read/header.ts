/** Chooses the header among the lines before the data. */
import { mentionsZone } from '../time/header-hints.ts';
import { fieldKind, isTimeKind, isTimeName } from '../values/field-kind.ts';
import { filledWidth, isComment, isValue, startsWithDigit } from './lines.ts';
import { indexOfName, withoutUnit } from './names.ts';
import type { CsvRecord } from './record-reader.ts';

/** The words of a heading of times, apart from those that mean time or date. */
const TIME_QUALIFIER = /^(?:and|und|&|\/|stamp|local|utc)$/i;
const TIME_OF_DAY = /^\d\d?:\d\d/;

/** What is known before the header is. `keyColumn` and `filled` are those of `Layout`. */
export interface HeaderClues {
  readonly keyColumn: number;
  /** The number of fields in most rows. */
  readonly fields: number;
  readonly filled: number;
  /** The rows of data, of any length. */
  readonly rows: readonly CsvRecord[];
  /** Lines of units and the like, which are no rows even if they have a number. */
  readonly labels: ReadonlySet<CsvRecord>;
  /** The columns of the table, if it exists. */
  readonly tableNames: readonly string[];
  /** The options say that there is a header. */
  readonly isPromised: boolean;
}

/**
 * A line with more names than most rows have fields is the header of short rows, or a title that
 * contains separators. So it needs a sign that the best line of the rows' width lacks.
 */
export function findHeader(
  before: readonly CsvRecord[],
  clues: HeaderClues,
): CsvRecord | undefined {
  const isWide = (record: CsvRecord): boolean => filledWidth(record) > clues.fields;
  const candidates = before.filter((record) => mayBeHeader(record, clues));
  const fitting = withMostNames(
    candidates.filter((record) => !isWide(record)),
    before,
    clues,
  );
  // A row of another table, such as the station's, shows that the lines above it are not these rows' header.
  const otherRow = before.findLast((record) => {
    if (clues.labels.has(record) || !record.fields.some(isValue)) return false;
    if (fitting !== undefined) return record.line < fitting.line;
    return isWide(record) && !startsWithDigit(record.fields[clues.keyColumn] ?? null);
  });
  const wide = candidates.filter(
    (record) => isWide(record) && record.line >= (otherRow?.line ?? 0),
  );
  if (wide.length === 0) return fitting;
  return withMostNames(likeliestOf(wide, fitting, clues), before, clues);
}

/** Of these lines, those with the strongest signs of a header. */
function likeliestOf(
  wide: readonly CsvRecord[],
  fitting: CsvRecord | undefined,
  clues: HeaderClues,
): CsvRecord[] {
  const { rows, tableNames } = clues;
  const timeAt = rows[0]?.fields.findIndex((field) => isTimeKind(fieldKind(field))) ?? -1;
  const timeColumn = timeAt < 0 ? clues.keyColumn : timeAt;
  const longRows = new Set(rows.map(filledWidth).filter((width) => width > clues.fields));
  const columnOf = indexOfName(tableNames);
  const overTimes = ({ fields }: CsvRecord): string => fields[timeColumn] ?? '';
  const isTitle = (record: CsvRecord): boolean => {
    const column = columnOf(overTimes(record)) ?? 0;
    const misplacesColumn = column !== 0 && column !== timeColumn && !isTimeName(overTimes(record));
    return misplacesColumn || hasTime(record);
  };
  // The strongest first.
  const signs: readonly ((record: CsvRecord) => boolean)[] = [
    ({ fields }) => fields.some((field, i) => i !== timeColumn && columnOf(field) !== undefined),
    (record) => isTimeHeading(overTimes(record)),
    (record) => longRows.has(filledWidth(record)),
    (record) => record === fitting,
    (record) => isListOfWords(record) || isShortTimeName(overTimes(record)) || clues.isPromised,
  ];
  let left = [
    ...wide.filter((record) => !isTitle(record)),
    ...(fitting === undefined ? [] : [fitting]),
  ];
  left = left.filter((record) => signs.some((sign) => sign(record)));
  for (const sign of signs) if (left.some(sign)) left = left.filter(sign);
  return left;
}

function wordsOf(heading: string): string[] {
  return withoutUnit(heading)
    .split(/[#\s]+/)
    .filter((word) => word !== '');
}

/** `Date and time (UTC)`, but not `Export date` or `Date:`. */
function isTimeHeading(heading: string): boolean {
  const isOfTime = (word: string): boolean =>
    TIME_QUALIFIER.test(word) || (isTimeName(word) && !/:|zone/i.test(word));
  return isTimeName(heading) && wordsOf(heading).every(isOfTime);
}

/** `Start time`, but not `Time series of hall 2`. */
function isShortTimeName(heading: string): boolean {
  const words = wordsOf(heading);
  return words.length <= 2 && isTimeName(words.at(-1) ?? '');
}

function isListOfWords(record: CsvRecord): boolean {
  const isWord = (field: string | null): boolean =>
    !isValue(field) && wordsOf(field ?? '').length <= 1;
  return !isComment(record) && record.fields.every(isWord);
}

function hasTime({ fields }: CsvRecord): boolean {
  return fields.some((field) => fieldKind(field) === 'date' || TIME_OF_DAY.test(field ?? ''));
}

function mayBeHeader(record: CsvRecord, { keyColumn, filled }: HeaderClues): boolean {
  const key = record.fields[keyColumn] ?? null;
  if (record.isBroken || record.fields.length < filled || startsWithDigit(key)) return false;
  if (!record.fields.some((field) => fieldKind(field) === 'text')) return false;
  // A title that a spreadsheet padded with separators names only its first column.
  return filledWidth(record) * 2 > filled || filled <= 1 || isTimeName(key ?? '');
}

/** The candidate that looks most like a list of names. */
function withMostNames(
  candidates: readonly CsvRecord[],
  before: readonly CsvRecord[],
  { keyColumn }: HeaderClues,
): CsvRecord | undefined {
  const lines = new Set(before.map(({ line }) => line));
  let header: CsvRecord | undefined;
  let bestScore = 0;
  for (const record of candidates) {
    const names = new Set(record.fields.filter((field) => fieldKind(field) === 'text'));
    const isTimeKey = isTimeName(record.fields[keyColumn] ?? '');
    const isAfterGap = header !== undefined && !lines.has(record.line - 1);
    // `Time zone,UTC` has as many names as the header of two columns.
    const isZone = names.size === 2 && mentionsZone(record.fields[0] ?? '');
    const score =
      names.size + (isTimeKey ? 0.5 : 0) - (isComment(record) ? 0.25 : 0) - Number(isZone);
    if (score > bestScore || (score === bestScore && isAfterGap))
      [header, bestScore] = [record, score];
  }
  return header;
}
