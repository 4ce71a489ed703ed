import { ImportError, shown } from '../../import-error.ts';
import type { ImportOptions } from '../../options.ts';
import { MAX_COLUMNS, type OpenRecord, type StoredAs } from '../../read/record-reader.ts';
import { GENERAL, RichText, timeField, unescaped } from './cell-values.ts';
import { ShownTimes } from './shown-times.ts';
import type { Workbook } from './workbook.ts';
import type { Attributes, XmlHandler } from './xml-part.ts';

const LETTER_A = 65;
const LETTERS = 26;

/** Turns the XML of a sheet into records. Each ends at its last value, and empty rows are left out. */
export class SheetRows implements XmlHandler {
  /** The complete rows, which the caller removes. */
  readonly records: OpenRecord[] = [];
  /** The caller must call `times.settle()` before it removes rows from `records`. */
  readonly times: ShownTimes;
  /** The fields of the longest row so far. */
  width = 0;
  /** The characters of all values so far. */
  characters = 0;
  /** Formulas that were saved without a result. */
  uncalculated = 0;
  /** Of the merged ranges that span rows, the one that ends last. */
  merged: { readonly range: string; readonly lastLine: number } | undefined;
  readonly #workbook: Workbook;
  readonly #options: ImportOptions;
  readonly #inline = new RichText();
  #isInData = false;
  #line = 0;
  #fields: (string | null)[] = [];
  #storedAs: (StoredAs | undefined)[] = [];
  #column = -1;
  #cell: Attributes = {};
  #value = '';
  #hasFormula = false;

  constructor(workbook: Workbook, options: ImportOptions) {
    this.#workbook = workbook;
    this.#options = options;
    this.times = new ShownTimes(workbook.countsFrom1904);
  }

  open(element: string, attributes: () => Attributes): void {
    if (element === 'sheetData') this.#isInData = true;
    else if (element === 'mergeCell') this.#addMerged(attributes()['ref'] ?? '');
    // Elements named `row` also occur outside `sheetData`, as in the anchor of a button.
    if (!this.#isInData) return;
    if (element === 'c') this.#startCell(attributes());
    else if (element === 'row') this.#startRow(attributes());
    else if (element === 'f') this.#hasFormula = true;
    else this.#inline.open(element);
  }

  close(element: string, text: string): void {
    if (!this.#isInData) return;
    if (element === 'v') this.#value = text;
    else if (element === 'c') this.#endCell();
    else if (element === 'row') this.#endRow();
    else if (element === 'sheetData') this.#isInData = false;
    else this.#inline.close(element, text);
  }

  #startRow({ r: number }: Attributes): void {
    const line = number === undefined ? this.#line + 1 : Number(number);
    if (!(line > this.#line)) throw new Error(`row ${line} follows row ${this.#line}`);
    this.#line = line;
    this.#fields = [];
    this.#storedAs = [];
    this.#column = -1;
  }

  #endRow(): void {
    const fields = this.#fields;
    if (fields.length === 0 || this.#line <= (this.#options.skip ?? 0)) return;
    this.width = Math.max(this.width, fields.length);
    for (const field of fields) this.characters += field?.length ?? 0;
    this.records.push({ fields, storedAs: this.#storedAs, line: this.#line, isBroken: false });
  }

  #startCell(cell: Attributes): void {
    const { r: reference } = cell;
    this.#column = reference === undefined ? this.#column + 1 : columnOf(reference);
    this.#cell = cell;
    this.#value = '';
    this.#hasFormula = false;
  }

  #endCell(): void {
    const inline = this.#inline.take();
    const isNumber = inline === '' && this.#value !== '' && (this.#cell['t'] ?? 'n') === 'n';
    if (isNumber && Number.isFinite(Number(this.#value))) return this.#setNumber(this.#value);
    const field = inline || this.#storedText();
    if (field === '') {
      // The result of a formula may be the empty string.
      if (this.#hasFormula && this.#cell['t'] !== 'str') this.uncalculated++;
      return;
    }
    this.#setField(field, 'text');
  }

  #storedText(): string {
    const value = this.#value;
    const { t: type } = this.#cell;
    if (value === '') return '';
    if (type === 'b') return String(value === '1' || value === 'true');
    // A formula's string, an error such as #DIV/0!, or a date in ISO 8601.
    if (type !== 's') return unescaped(value);
    const shared = this.#workbook.strings[Number(value)];
    if (shared === undefined) throw new Error(`it lacks a string of row ${this.#line}`);
    return shared;
  }

  #setNumber(text: string): void {
    const { formats, countsFrom1904 } = this.#workbook;
    const { kind, showsFraction } = formats[Number(this.#cell['s'] ?? 0)] ?? GENERAL;
    const value = Number(text);
    // Excel writes 21.1 as 21.100000000000001, so fractions are printed anew. Integers keep their
    // text, since other programs write some that no double holds.
    if (kind === 'number')
      return this.#setField(/^-?\d+$/.test(text) ? text : String(value), 'number');
    this.#setField(timeField(value, kind, countsFrom1904), 'time');
    const isSkipped = this.#line <= (this.#options.skip ?? 0);
    if (!showsFraction && !isSkipped)
      this.times.add({ fields: this.#fields, column: this.#column, days: value, kind });
  }

  #setField(field: string, storedAs: StoredAs): void {
    if (this.#column >= MAX_COLUMNS)
      throw new ImportError(`line ${this.#line} has more than ${MAX_COLUMNS} columns`);
    while (this.#fields.length < this.#column) this.#fields.push(null);
    this.#fields[this.#column] = field;
    this.#storedAs[this.#column] = storedAs;
  }

  #addMerged(range: string): void {
    const [firstLine = 0, lastLine = 0] = range.match(/\d+/g)?.map(Number) ?? [];
    if (lastLine > firstLine && lastLine > (this.merged?.lastLine ?? 0))
      this.merged = { range, lastLine };
  }
}

/** The column of a cell such as `AB12`, from 0. */
function columnOf(reference: string): number {
  if (!/^[A-Z]+\d*$/.test(reference)) throw new Error(`${shown(reference)} is not a cell`);
  let number = 0;
  for (let at = 0; reference.charCodeAt(at) >= LETTER_A; at++)
    number = number * LETTERS + reference.charCodeAt(at) - LETTER_A + 1;
  return number - 1;
}
