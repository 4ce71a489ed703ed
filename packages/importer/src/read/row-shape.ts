import { COMPACT_DATE } from '../values/dates.ts';
import { fieldKind, isTimeKind, type FieldKind } from '../values/field-kind.ts';
import { isMissing } from '../values/numbers.ts';
import { usualWidth } from './dialect.ts';
import { filledWidth, isKeyValue, isValue, startsWithDigit } from './lines.ts';
import type { CsvRecord } from './record-reader.ts';

/** The records among which the key column and the model rows are sought. */
const COUNTED_RECORDS = 1000;
/** The rows with which other lines are compared. */
const MODEL_ROWS = 20;
/**
 * A line such as `From,2024-01-31` counts less when the rows' width is determined, because a short
 * file may have more such titles than rows.
 */
const KEY_VALUE_WEIGHT = 0.25;
/** A date, though perhaps not a valid one. */
const LIKE_DATE = /^\d+[-./]\w+[-./]\d/;
const YEAR = /^(?:19|20)\d\d$/;

/** What most rows have in a column. */
type Content = Exclude<FieldKind, 'epoch'>;

/** What the rows of a CSV file or a sheet have in common, whichever line is their header. */
export class RowShape {
  /** The number of fields in most rows. */
  readonly fields: number;
  /** The column that distinguishes data from other lines; normally the timestamp. */
  readonly keyColumn: number;
  /** The first column of times, or else the key column. */
  readonly timeColumn: number;
  /** The first column has a different value in each row, and is not the time. */
  readonly hasRowNames: boolean;
  /** Those values are integers. */
  readonly hasRowNumbers: boolean;
  /** Rows from the middle of the sample, which is far from both titles and footers. */
  readonly #models: readonly CsvRecord[];
  /** Undefined if the times are in a form that only an option makes readable. */
  readonly #timeKind: FieldKind | undefined;
  readonly #timeSpellings: ReadonlySet<string> | undefined;
  readonly #contents: readonly Content[];
  readonly #hasDigits: readonly boolean[];

  /** `expectedWidth`: the number of the table's columns, if it exists. */
  constructor(records: readonly CsvRecord[], expectedWidth?: number) {
    this.fields = usualWidth(records, expectedWidth, weightOf).width;
    const usual = records.filter((record) => this.hasUsualWidth(record));
    const counted = withoutKeyValues(usual.slice(0, COUNTED_RECORDS));
    this.keyColumn = findKeyColumn(counted, this.fields);
    const keyed = withoutKeyValues(this.#firstKeyed(usual));
    this.#models = keyed.slice(Math.floor(keyed.length / 2)).slice(0, MODEL_ROWS);
    const columns = Array.from({ length: this.fields }, (_, column) =>
      this.#models.map(({ fields }) => fields[column]!),
    );
    this.#contents = columns.map(commonContent);
    this.#hasDigits = columns.map((fields) => fields.some(startsWithDigit));
    const time = this.#findTimes(columns);
    const timeColumn = time?.column ?? findDatesInDigits(columns);
    this.timeColumn = timeColumn ?? this.keyColumn;
    const [first = []] = columns;
    this.hasRowNames = this.timeColumn > 0 && new Set(first).size === first.length;
    this.hasRowNumbers = this.hasRowNames && first.every((field) => /^\d+$/.test(field ?? ''));
    this.#timeKind = time?.kind;
    this.#timeSpellings =
      timeColumn === undefined ? undefined : new Set(columns[timeColumn]!.map(spellingOf));
  }

  /** False if no line has a number or a time. */
  get hasRows(): boolean {
    return this.#models.length > 0;
  }

  /** Whether the rows have times that need no option to be recognized. */
  get hasTimes(): boolean {
    return this.#timeKind !== undefined;
  }

  hasTimesIn(column: number): boolean {
    return this.#models.some(({ fields }) => {
      const field = fields[column] ?? null;
      return isTimeKind(fieldKind(field)) || COMPACT_DATE.test(field ?? '');
    });
  }

  hasUsualWidth({ fields, isBroken }: CsvRecord): boolean {
    return fields.length === this.fields && !isBroken;
  }

  /** Whether a line has the rows' width, and a number or a time in the key column. */
  isKeyed(record: CsvRecord): boolean {
    return this.hasUsualWidth(record) && isValue(record.fields[this.keyColumn]!);
  }

  /** Whether a line cannot be told from the rows: it spells its time alike, and agrees in most other columns. */
  isTypical(record: CsvRecord): boolean {
    const { fields } = record;
    if (!this.isKeyed(record) || !this.hasTypicalTime(record)) return false;
    let compared = 0;
    let agreeing = 0;
    for (const [column, content] of this.#contents.entries()) {
      if (column === this.timeColumn || content === 'empty') continue;
      compared++;
      if (contentOf(fields[column]!) === content) agreeing++;
    }
    return compared === 0 || agreeing * 2 > compared;
  }

  /** True for any line if the column of times is unknown. */
  hasTypicalTime({ fields }: CsvRecord): boolean {
    return this.#timeSpellings?.has(spellingOf(fields[this.timeColumn] ?? null)) ?? true;
  }

  /**
   * Whether a line has no time, and mostly words where the rows have digits, such as units after a
   * station's number. Any other line with digits may be a row, even if an invalid one.
   */
  isLabel({ fields, isBroken }: CsvRecord): boolean {
    if (isBroken || !this.hasTimes) return false;
    const key = fields[this.keyColumn] ?? '';
    if (LIKE_DATE.test(key) || fields.some((field) => fieldKind(field) === this.#timeKind))
      return false;
    if (fieldKind(key) === 'epoch' && this.#hasEpochKeys) return false;
    const compared = fields.filter(
      (field, column) =>
        column !== this.keyColumn && this.#hasDigits[column] && contentOf(field) !== 'empty',
    );
    return compared.filter(isValue).length * 2 < compared.length;
  }

  /**
   * Whether a line has words in all columns where the rows have numbers, apart from the time
   * column. False if there is no such column.
   */
  hasWordsForNumbers({ fields }: CsvRecord): boolean {
    const overNumbers = fields.filter(
      (_, column) => column !== this.timeColumn && this.#contents[column] === 'number',
    );
    return overNumbers.length > 0 && overNumbers.every((field) => contentOf(field) === 'text');
  }

  /** The number of columns, up to the last one in which a record of the usual width has a value. */
  filledIn(records: readonly CsvRecord[]): number {
    let filled = 0;
    for (const record of records)
      if (this.hasUsualWidth(record)) filled = Math.max(filled, filledWidth(record));
    return filled;
  }

  #firstKeyed(records: readonly CsvRecord[]): CsvRecord[] {
    const keyed: CsvRecord[] = [];
    for (const record of records) {
      if (this.isKeyed(record)) keyed.push(record);
      if (keyed.length === COUNTED_RECORDS) break;
    }
    return keyed;
  }

  get #hasEpochKeys(): boolean {
    return fieldKind(this.#models[0]!.fields[this.keyColumn]!) === 'epoch';
  }

  /**
   * Finds the time column. Dates are preferred, because a long station number may look like a time
   * since 1970.
   */
  #findTimes(
    columns: readonly (readonly (string | null)[])[],
  ): { readonly column: number; readonly kind: FieldKind } | undefined {
    const dates = this.#contents.indexOf('date');
    if (dates >= 0) return { column: dates, kind: 'date' };
    const epochs = columns.findIndex(
      (fields, column) =>
        this.#contents[column] === 'number' && fields.some((field) => fieldKind(field) === 'epoch'),
    );
    return epochs < 0 ? undefined : { column: epochs, kind: 'epoch' };
  }
}

function weightOf(record: CsvRecord): number {
  return record.fields.length === 2 && isKeyValue(record) ? KEY_VALUE_WEIGHT : 1;
}

/** Leaves out lines such as `From,2024-01-31,,`, unless the rows themselves are like that. */
function withoutKeyValues(records: readonly CsvRecord[]): readonly CsvRecord[] {
  const others = records.filter((record) => !isKeyValue(record));
  const hasFullerRow = others.some(
    (record) => filledWidth(record) > 2 && record.fields.some(isValue),
  );
  return hasFullerRow ? others : records;
}

function contentOf(field: string | null): Content {
  if (field === null || isMissing(field)) return 'empty';
  const kind = fieldKind(field);
  return kind === 'epoch' ? 'number' : kind;
}

/** The content of at least half of these fields, or else `empty`. */
function commonContent(fields: readonly (string | null)[]): Content {
  const contents = fields.map(contentOf);
  const isCommon = (content: Content): boolean =>
    contents.filter((one) => one === content).length * 2 >= Math.max(1, contents.length);
  return (['number', 'date', 'text'] as const).find(isCommon) ?? 'empty';
}

/** The first column of dates such as 20240131, or of years. */
function findDatesInDigits(columns: readonly (readonly (string | null)[])[]): number | undefined {
  const column = columns.findIndex((fields) => fields.length > 0 && fields.every(isDateInDigits));
  return column < 0 ? undefined : column;
}

function isDateInDigits(field: string | null): boolean {
  return field !== null && (COMPACT_DATE.test(field) || YEAR.test(field));
}

/** `2024-01-31 08:00` has the spelling `date 9-9-9 9:9`. */
function spellingOf(field: string | null): string {
  const form = (field ?? '').replaceAll(/\d+/g, '9').replaceAll(/\p{L}+/gu, 'a');
  return `${isDateInDigits(field) ? 'date' : fieldKind(field)} ${form}`;
}

/** The first column if no other has more numbers and times, else the one with the most times, else with the most numbers. */
function findKeyColumn(records: readonly CsvRecord[], width: number): number {
  const values = fullestColumn(records, width, isValue);
  if (values.column === 0) return 0;
  const times = fullestColumn(records, width, (field) => isTimeKind(fieldKind(field)));
  return times.count * 2 >= values.count ? times.column : values.column;
}

/** The first of the columns in which most fields pass a test, and the number of those fields. */
function fullestColumn(
  records: readonly CsvRecord[],
  width: number,
  test: (field: string | null) => boolean,
): { readonly column: number; readonly count: number } {
  let best = 0;
  let fewestMisses = records.length;
  for (let column = 0; column < width; column++) {
    let misses = 0;
    for (const { fields } of records) {
      if (!test(fields[column]!)) misses++;
      // This column can no longer be the fullest.
      if (misses >= fewestMisses) break;
    }
    if (misses >= fewestMisses) continue;
    best = column;
    fewestMisses = misses;
  }
  return { column: best, count: records.length - fewestMisses };
}
