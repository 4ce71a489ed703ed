import type { ZipArchive } from '../../bytes/zip-archive.ts';
import { ImportError, shown, shownList } from '../../import-error.ts';
import type { ImportOptions } from '../../options.ts';
import { DataRows } from '../../read/data-rows.ts';
import type { Layout } from '../../read/layout.ts';
import { brokenRecord, type CsvRecord } from '../../read/record-reader.ts';
import { SAMPLE_LENGTH, type TableFile } from '../../read/table-file.ts';
import { SheetRows } from './sheet-rows.ts';
import { readWorkbook, type Sheet, type Workbook } from './workbook.ts';
import { openPart, type XmlPart } from './xml-part.ts';

/** One sheet of a workbook. Its titles and header are found as in a CSV file. */
export class XlsxFile implements TableFile {
  readonly format = 'xlsx';
  readonly layout: Layout;
  readonly sample: readonly CsvRecord[];
  readonly countsFrom1904: boolean;
  readonly selection: string | undefined;
  readonly #part: XmlPart;
  readonly #cells: SheetRows;
  readonly #rows: DataRows;
  /** The empty columns to the left of the table. */
  readonly #margin: number;

  private constructor(
    workbook: Workbook,
    part: XmlPart,
    cells: SheetRows,
    options: ImportOptions,
    names?: readonly string[],
  ) {
    this.countsFrom1904 = workbook.countsFrom1904;
    this.selection = options.sheet === undefined ? selectionOf(workbook.sheets) : undefined;
    this.#part = part;
    this.#cells = cells;
    this.#margin = cells.records.reduce(
      (least, { fields }) =>
        Math.min(
          least,
          fields.findIndex((field) => field !== null),
        ),
      cells.width,
    );
    const records = this.#takeRecords();
    this.#rows = new DataRows(records, options, names);
    this.layout = this.#rows.layout;
    this.sample = this.#rows.among(records);
  }

  /** Reads the beginning of a sheet, which probably has the columns `names`. Throws ImportError. */
  static async open(
    archive: ZipArchive,
    options: ImportOptions,
    names?: readonly string[],
  ): Promise<XlsxFile> {
    const workbook = await readWorkbook(archive);
    const { sheets } = workbook;
    const sheet =
      options.sheet === undefined ? defaultSheet(sheets) : sheetNamed(sheets, options.sheet);
    const cells = new SheetRows(workbook, options);
    const part = await openPart(archive, sheet.part, cells);
    try {
      const lengthAsCsv = (): number => cells.characters + cells.records.length * cells.width;
      while (lengthAsCsv() < SAMPLE_LENGTH && !part.input.isAtEnd) await part.advance();
      return new XlsxFile(workbook, part, cells, options, names);
    } catch (error) {
      await part.input.bytes.close();
      throw error;
    }
  }

  get bytesRead(): number {
    return this.#part.input.bytes.position;
  }

  get isAtEnd(): boolean {
    return this.#part.input.isAtEnd;
  }

  async next(): Promise<CsvRecord[]> {
    await this.#part.advance();
    return this.#rows.among(this.#takeRecords());
  }

  notes(): string[] {
    const { uncalculated, merged, times } = this.#cells;
    const notes = this.#rows.notes();
    if (this.selection !== undefined) notes.push(this.selection);
    if (times.rounded > 0)
      notes.push(
        `${times.rounded} time(s) were rounded to the second, since their format shows no fraction of it`,
      );
    if (uncalculated > 0)
      notes.push(
        `${uncalculated} formula(s) have no stored result and became NULL; a spreadsheet stores it when it saves the file`,
      );
    if (merged !== undefined && merged.lastLine >= this.layout.firstDataLine)
      notes.push(
        `merged cells, such as ${shown(merged.range)}, have their value in the first row and NULL in the others`,
      );
    return notes;
  }

  close(): Promise<void> {
    return this.#part.input.bytes.close();
  }

  /** Removes the margin, and gives the rows one length. */
  #takeRecords(): CsvRecord[] {
    const margin = this.#margin;
    const { records, width, times } = this.#cells;
    times.settle();
    return records.splice(0).map(({ fields: cells, storedAs, line }) => {
      if (cells.findIndex((cell) => cell !== null) < margin)
        return brokenRecord(line, 'it has a value to the left of the table');
      const fields = cells.slice(margin);
      while (fields.length < width - margin) fields.push(null);
      return { fields, storedAs: storedAs.slice(margin), line, isBroken: false };
    });
  }
}

function defaultSheet(sheets: readonly Sheet[]): Sheet {
  return sheets.find(({ isHidden }) => !isHidden) ?? sheets[0]!;
}

/** By its name, or else by its number from 1. */
function sheetNamed(sheets: readonly Sheet[], wanted: string): Sheet {
  const sheet =
    sheets.find(({ name }) => name.toLowerCase() === wanted.toLowerCase()) ??
    sheets[Number(wanted) - 1];
  if (sheet !== undefined) return sheet;
  const names = shownList(sheets.map(({ name }) => name));
  throw new ImportError(
    `option sheet: the workbook has no sheet ${shown(wanted)}; its sheets are ${names}`,
  );
}

function selectionOf(sheets: readonly Sheet[]): string | undefined {
  const chosen = defaultSheet(sheets);
  const others = sheets.filter((sheet) => sheet !== chosen).map(({ name }) => name);
  if (others.length === 0) return undefined;
  return `only the sheet ${shown(chosen.name)} is read, not ${shownList(others)}; sheet='${others[0]}' chooses another`;
}
