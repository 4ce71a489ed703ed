/** Finds the table in the first records of a file: title lines, the header, lines of units, and the first row of data. */
import type { ImportOptions } from '../options.ts';
import { mentionsZone } from '../time/header-hints.ts';
import { fieldKind, isTimeKind, isTimeName } from '../values/field-kind.ts';
import { usualWidth } from './dialect.ts';
import type { CsvRecord } from './record-reader.ts';

/** Where the table is. */
export interface Layout {
  /** The number of columns, without empty ones at the end. */
  readonly width: number;
  /** The number of fields in a complete row. */
  readonly fields: number;
  readonly header: CsvRecord | undefined;
  /** The column that distinguishes data from other lines; normally the timestamp. */
  readonly keyColumn: number;
  /** Earlier records are not data. */
  readonly firstDataLine: number;
  /** The lines before that which are neither blank nor the header. */
  readonly skippedLines: readonly number[];
  /** All records before the data, apart from the header. */
  readonly preamble: readonly CsvRecord[];
  /** Those of them that follow the header and have its columns. */
  readonly units: readonly CsvRecord[];
}

/** Whether a record has only separators, as spreadsheets write an empty row. */
export function isEmptyRecord({ fields }: CsvRecord): boolean {
  return fields.every((field) => field === null || field === '');
}

/** The layout of a format that names its columns itself. */
export function layoutOfNames(names: readonly string[]): Layout {
  return {
    width: names.length,
    fields: names.length,
    header: { fields: names, line: 0, isBroken: false },
    keyColumn: 0,
    firstDataLine: 1,
    skippedLines: [],
    preamble: [],
    units: [],
  };
}

/** Analyzes the first records of a file. */
export function findLayout(
  sample: readonly CsvRecord[],
  options: ImportOptions,
  expectedWidth?: number,
): Layout {
  const skip = options.skip ?? 0;
  const records = sample.filter((record) => record.line > skip && !isEmptyRecord(record));
  const fields = usualWidth(records, expectedWidth).width;
  const full = records.filter((record) => record.fields.length === fields && !record.isBroken);
  const keyColumn = findKeyColumn(full.slice(0, 1000), fields);
  const firstData = full.find((record) => isValue(record.fields[keyColumn]!));
  const before =
    firstData === undefined ? records.slice(0, 1) : records.slice(0, records.indexOf(firstData));
  const rows = full.filter(({ line }) => line >= (firstData?.line ?? 0));
  const filled = rows.reduce((most, record) => Math.max(most, filledWidth(record)), 0);
  let header: CsvRecord | undefined;
  if (options.header === true && (options.skip !== undefined || before.length === 0))
    header = records[0];
  else if (options.header !== false) header = findHeader(before, keyColumn, filled, fields);
  // After a header, any record with a value is a row, even an invalid one. Without a header, the
  // value must be in the time column.
  const isData = (record: CsvRecord): boolean => {
    if (options.header === false) return true;
    if (record.line <= (header?.line ?? 0)) return false;
    if (record !== firstData && isComment(record)) return false;
    if (!before.includes(record) || record.isBroken) return true;
    if (header !== undefined) return record.fields.some(startsWithDigit);
    return (
      record.fields.length > 1 &&
      (startsWithDigit(record.fields[keyColumn] ?? null) || record.fields.length === fields)
    );
  };
  const firstDataLine = records.find(isData)?.line ?? (records.at(-1)?.line ?? skip) + 1;
  const preamble = records.filter((record) => record.line < firstDataLine && record !== header);
  return {
    width: header === undefined ? fields : Math.max(filled, filledWidth(header)),
    fields,
    header,
    keyColumn,
    firstDataLine,
    preamble,
    units: preamble.filter(
      (record) => record.line > (header?.line ?? Infinity) && record.fields.length >= filled,
    ),
    skippedLines: preamble.filter((record) => !isComment(record)).map(({ line }) => line),
  };
}

/** Whether a line begins with `#`, or is the fence of a Markdown code block. */
export function isComment({ fields }: CsvRecord): boolean {
  return /^(?:#|```)/.test(fields[0] ?? '');
}

/** The text of a title or a comment. */
export function titleOf({ fields }: CsvRecord): string {
  return fields.join(' ').trim();
}

/** Whether a field is a number or a time. */
export function isValue(field: string | null): boolean {
  const kind = fieldKind(field);
  return kind !== 'text' && kind !== 'empty';
}

/** The first column if no other has more numbers and times, else the one with the most times, else with the most numbers. */
function findKeyColumn(records: readonly CsvRecord[], width: number): number {
  const best = (test: (field: string | null) => boolean): { column: number; count: number } => {
    const counts = Array.from(
      { length: width },
      (_, i) => records.filter(({ fields }) => test(fields[i]!)).length,
    );
    const count = counts.reduce((a, b) => Math.max(a, b), 0);
    return { column: Math.max(0, counts.indexOf(count)), count };
  };
  const values = best(isValue);
  if (values.column === 0) return 0;
  const times = best((field) => isTimeKind(fieldKind(field)));
  return times.count * 2 >= values.count ? times.column : values.column;
}

/** Of the lines before the data, the one that looks most like a list of names. */
function findHeader(
  before: readonly CsvRecord[],
  keyColumn: number,
  filled: number,
  width: number,
): CsvRecord | undefined {
  let header: CsvRecord | undefined;
  let bestScore = 0;
  for (const record of before) {
    const key = record.fields[keyColumn] ?? null;
    const fits = record.fields.length >= filled && filledWidth(record) <= width;
    if (record.isBroken || !fits || startsWithDigit(key)) continue;
    const names = new Set(record.fields.filter((field) => fieldKind(field) === 'text'));
    if (names.size === 0) continue;
    // A title that a spreadsheet padded with separators names only its first column.
    const isTimeKey = key !== null && isTimeName(key);
    if (filledWidth(record) * 2 <= filled && filled > 1 && !isTimeKey) continue;
    const isAfterGap = header !== undefined && !before.some(({ line }) => line === record.line - 1);
    // `Time zone,UTC` has as many names as the header of two columns.
    const isZone = names.size === 2 && mentionsZone(record.fields[0] ?? '');
    const score =
      names.size + (isTimeKey ? 0.5 : 0) - (isComment(record) ? 0.25 : 0) - Number(isZone);
    if (score > bestScore || (score === bestScore && isAfterGap))
      [header, bestScore] = [record, score];
  }
  return header;
}

function filledWidth({ fields }: CsvRecord): number {
  return fields.findLastIndex((field) => field !== null) + 1;
}

function startsWithDigit(field: string | null): boolean {
  return field !== null && /^[+-]?\d/.test(field) && !/^1\/[a-z]/i.test(field);
}
