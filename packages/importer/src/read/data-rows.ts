import { ImportError, shown } from '../import-error.ts';
import type { ImportOptions } from '../options.ts';
import { zoneInTitle } from '../time/header-hints.ts';
import { fieldKind, isTimeKind } from '../values/field-kind.ts';
import { shiftedRecord } from './header-candidates.ts';
import { HeaderColumns } from './header-columns.ts';
import { firstLayout } from './later-headers.ts';
import type { Layout } from './layout.ts';
import { filledWidth, isComment, isEmptyRecord, isValue, titleOf } from './lines.ts';
import { brokenRecord, absentRecord, type CsvRecord } from './record-reader.ts';

/** A part of the file whose header has other columns than the layout, or another order. */
interface Section {
  readonly header: CsvRecord;
  readonly width: number;
  /** The column of each field. */
  readonly columns: readonly (number | undefined)[];
}

/** What a spreadsheet shows for a formula that failed. */
const CELL_ERROR = /^#(?:N\/A|[A-Z/0]+[!?])$/;

/**
 * Picks the rows of data from the records of a CSV file or a sheet. It leaves out titles, empty rows,
 * comments and headers, pads the rows that are shorter than their header, and puts the fields under
 * a changed header into the columns of their names.
 */
export class DataRows {
  readonly layout: Layout;
  readonly #firstHeader: CsvRecord | undefined;
  readonly #columns: HeaderColumns | undefined;
  readonly #titles: ReadonlySet<string>;
  #section: Section | undefined;
  #changedHeaderLine: number | undefined;
  #lateZone: CsvRecord | undefined;
  #shortRows = 0;
  #firstShortLine: number | undefined;

  /** `sample`: the first records, which probably have the columns `tableNames`. Throws ImportError if the header is ambiguous. */
  constructor(
    sample: readonly CsvRecord[],
    options: ImportOptions,
    tableNames?: readonly string[],
  ) {
    const layout = firstLayout(sample, options, tableNames);
    if (layout.doubt !== undefined) throw new ImportError(layout.doubt);
    const { header } = layout;
    this.layout = layout;
    this.#firstHeader = header;
    this.#titles = new Set(layout.preamble.map(titleOf));
    if (header === undefined) return;
    const columns = new HeaderColumns(header, layout);
    this.#columns = columns;
    for (const record of sample)
      if (record.line >= layout.firstDataLine && columns.isHeader(record))
        columns.extend(this.#aligned(record));
    const { headings } = columns;
    this.layout = { ...layout, width: headings.length, header: { ...header, fields: headings } };
    this.#startSection(header);
  }

  /** Takes all records of the file in their order, beginning with the sample. */
  among(records: readonly CsvRecord[]): CsvRecord[] {
    const rows: CsvRecord[] = [];
    for (const record of records) {
      if (record.line < this.layout.firstDataLine) continue;
      if (isEmptyRecord(record) && !record.isBroken) continue;
      if (this.#isFirstHeader(record)) this.#startSection(record);
      else if (this.#columns?.isHeader(record) === true) {
        const header = this.#aligned(record);
        if (!this.#isFirstHeader(header)) this.#changedHeaderLine ??= record.line;
        this.#startSection(header);
      } else if (this.#isComment(record)) this.#checkComment(record);
      else if (this.#section === undefined) rows.push(this.#padded(record, this.layout.width));
      else rows.push(this.#arranged(this.#padded(record, this.#section.width), this.#section));
    }
    return rows;
  }

  notes(): string[] {
    const notes = layoutNotes(this.layout);
    if (this.#changedHeaderLine !== undefined)
      notes.push(
        `the header changes in line ${this.#changedHeaderLine}; the rows after it are matched by its names`,
      );
    if (this.#firstShortLine !== undefined)
      notes.push(
        `${this.#shortRows} row(s) have fewer fields than the header, first in line ${this.#firstShortLine}; their last columns are NULL`,
      );
    if (this.#lateZone !== undefined)
      notes.push(
        `the zone in line ${this.#lateZone.line}, ${shown(titleOf(this.#lateZone))}, is not applied because rows precede it; set timezone, or split the file`,
      );
    return notes;
  }

  #isFirstHeader({ fields }: CsvRecord): boolean {
    const names = this.#firstHeader?.fields;
    if (names === undefined || !names.every((name, i) => name === fields[i])) return false;
    return fields.slice(names.length).every((field) => field === null);
  }

  /** If the first header has no field for the row numbers, later ones have none either. */
  #aligned(header: CsvRecord): CsvRecord {
    const isShifted = this.layout.isHeaderShifted && header.fields[0] !== null;
    return isShifted ? shiftedRecord(header) : header;
  }

  /** Whether a line is a comment. A row of data may also begin with `#`, so the values decide. */
  #isComment(record: CsvRecord): boolean {
    if (!isComment(record)) return false;
    const { fields } = record;
    if (CELL_ERROR.test(fields[0]!)) return !fields.some(isValue);
    const { keyColumn } = this.layout;
    const keyField = this.#section?.columns.indexOf(keyColumn) ?? keyColumn;
    return !isValue(fields[keyField] ?? null);
  }

  #checkComment(comment: CsvRecord): void {
    const text = titleOf(comment);
    if (!this.#titles.has(text) && zoneInTitle(text) !== undefined) this.#lateZone ??= comment;
  }

  #startSection(header: CsvRecord): void {
    const columns = this.#columns!.columnsOf(header);
    const width = filledWidth(header);
    const isAsLayout =
      width <= this.layout.width && this.layout.header!.fields.every((_, i) => columns[i] === i);
    this.#section = isAsLayout ? undefined : { header, width, columns };
  }

  /**
   * Fills up a short row with NULLs. One that cannot be padded stays short, and is refused later.
   */
  #padded(record: CsvRecord, width: number): CsvRecord {
    const { length } = record.fields;
    if (length >= width || record.isBroken || this.#firstHeader === undefined) return record;
    // A line with a single field that is not a time is a footer, or has another separator.
    if (length === 1 && !isTimeKind(fieldKind(record.fields[0]!))) return record;
    this.#shortRows++;
    this.#firstShortLine ??= record.line;
    const fields = [...record.fields];
    while (fields.length < width) fields.push(null);
    return { ...record, fields };
  }

  #arranged(record: CsvRecord, { header, width, columns }: Section): CsvRecord {
    const { line, fields } = record;
    if (record.isBroken) return record;
    const hasSurplus = fields.some((field, i) => i >= columns.length && field !== null);
    if (fields.length < width || hasSurplus)
      return brokenRecord(
        line,
        `${fields.length} field(s) instead of the ${width} of line ${header.line}`,
      );
    const arranged = absentRecord(this.layout.width, line);
    for (const [i, field] of fields.entries()) {
      const column = columns[i];
      if (column !== undefined) {
        arranged.fields[column] = field;
        arranged.storedAs[column] = record.storedAs?.[i];
      } else if (field !== null)
        return brokenRecord(
          line,
          `the header in line ${header.line} has the new column ${shown(header.fields[i] ?? '')}; import its rows with skip=${header.line - 1}`,
        );
    }
    return arranged;
  }
}

function layoutNotes({ skippedLines, header, keyColumn }: Layout): string[] {
  const notes: string[] = [];
  if (skippedLines.length > 0) {
    const lines =
      skippedLines.length === 1
        ? `line ${skippedLines[0]} is`
        : `${skippedLines.length} lines from ${skippedLines[0]} to ${skippedLines.at(-1)} are`;
    notes.push(
      `${lines} neither the header nor data, and skipped; the options skip and header override this`,
    );
  }
  if (
    header?.fields.some((field, i) => i !== keyColumn && /^[+-]?[\d.]+$/.test(field ?? '')) === true
  )
    notes.push(
      `line ${header.line} is taken as the header although it has numbers; header='no' overrides this`,
    );
  return notes;
}
