/** Finds the table in the first records of a file: title lines, the header, lines of units, and the first row of data. */
import type { ImportOptions } from '../options.ts';
import { fieldKind, isTimeKind, type FieldKind } from '../values/field-kind.ts';
import { isMissing } from '../values/numbers.ts';
import { usualWidth } from './dialect.ts';
import { findHeader } from './header.ts';
import { filledWidth, isComment, isEmptyRecord, isValue, startsWithDigit } from './lines.ts';
import type { CsvRecord } from './record-reader.ts';

/** The rows with which the lines before them are compared. */
const EXAMINED_ROWS = 20;
/** A date, though perhaps not a valid one. */
const LIKE_DATE = /^\d+[-./]\w+[-./]\d/;

/** Where the table is. */
export interface Layout {
  /** The number of columns, without empty ones at the end. */
  readonly width: number;
  /** The columns up to the last in which a row of the usual length has a value. */
  readonly filled: number;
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

/** The layout of a format that names its columns itself. */
export function layoutOfNames(names: readonly string[]): Layout {
  return {
    width: names.length,
    filled: names.length,
    header: { fields: names, line: 0, isBroken: false },
    keyColumn: 0,
    firstDataLine: 1,
    skippedLines: [],
    preamble: [],
    units: [],
  };
}

/** Analyzes the first records of a file. `tableNames`: the columns that it probably has. */
export function findLayout(
  sample: readonly CsvRecord[],
  options: ImportOptions,
  tableNames?: readonly string[],
): Layout {
  const skip = options.skip ?? 0;
  const records = sample.filter((record) => record.line > skip && !isEmptyRecord(record));
  const fields = usualWidth(records, tableNames?.length).width;
  const full = records.filter((record) => record.fields.length === fields && !record.isBroken);
  const keyColumn = findKeyColumn(full.slice(0, 1000), fields);
  const keyed = firstKeyed(full, keyColumn);
  const labels = findLabels(records, keyed, keyColumn);
  const firstData = keyed.find((record) => !labels.has(record));
  const before =
    firstData === undefined ? records.slice(0, 1) : records.slice(0, records.indexOf(firstData));
  const rows = full.filter(({ line }) => line >= (firstData?.line ?? 0));
  const filled = rows.reduce((most, record) => Math.max(most, filledWidth(record)), 0);
  let header: CsvRecord | undefined;
  if (options.header === true && (options.skip !== undefined || before.length === 0))
    header = records[0];
  else if (options.header !== false)
    header = findHeader(before, {
      keyColumn,
      fields,
      filled,
      labels,
      rows: records.filter((record) => startsWithDigit(record.fields[keyColumn] ?? null)),
      tableNames: tableNames ?? [],
      isPromised: options.header === true,
    });
  // After a header, any record with a value is a row, even an invalid one. Without a header, the
  // value must be in the time column.
  const isData = (record: CsvRecord): boolean => {
    if (options.header === false) return true;
    if (record.line <= (header?.line ?? 0) || labels.has(record)) return false;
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
    filled,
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

/** The first records that have a number or a time in the key column. */
function firstKeyed(records: readonly CsvRecord[], keyColumn: number): CsvRecord[] {
  const keyed: CsvRecord[] = [];
  for (const record of records) {
    if (isValue(record.fields[keyColumn]!)) keyed.push(record);
    if (keyed.length === EXAMINED_ROWS) break;
  }
  return keyed;
}

/**
 * The lines before the first readable time that have mostly words where the rows have digits, such
 * as units after a station's number. Any other line with digits is a row, even if an invalid one.
 */
function findLabels(
  records: readonly CsvRecord[],
  keyed: readonly CsvRecord[],
  keyColumn: number,
): Set<CsvRecord> {
  const has = ({ fields }: CsvRecord, kind: FieldKind): boolean =>
    fields.some((field) => fieldKind(field) === kind);
  // A station's number may be as long as a time since 1970, so dates count first.
  const timeKind = keyed.some((record) => has(record, 'date')) ? 'date' : 'epoch';
  const rows = keyed.filter((record) => has(record, timeKind));
  const [first] = rows;
  if (first === undefined || rows.length * 2 < keyed.length) return new Set();
  const hasDigits = first.fields.map(
    (_, i) => i !== keyColumn && rows.some(({ fields }) => startsWithDigit(fields[i]!)),
  );
  const isLabel = (record: CsvRecord): boolean => {
    const key = record.fields[keyColumn] ?? '';
    const isLikeTime =
      LIKE_DATE.test(key) ||
      (fieldKind(key) === 'epoch' && fieldKind(first.fields[keyColumn]!) === 'epoch');
    if (record.isBroken || isLikeTime || has(record, timeKind)) return false;
    const compared = record.fields.filter(
      (field, i) => hasDigits[i] === true && field !== null && !isMissing(field),
    );
    return compared.filter(isValue).length * 2 < compared.length;
  };
  return new Set(records.filter((record) => record.line < first.line && isLabel(record)));
}
