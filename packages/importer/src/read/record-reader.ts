/** Splits decoded text into records with Papa Parse. Quoting distinguishes a string from NULL. */
import Papa from 'papaparse';
import { ImportError } from '../import-error.ts';
import { unescapeFormula } from '../write/field.ts';
import { BROKEN_QUOTES, QuoteNormalizer, type Dialect } from './quote-styles.ts';

/**
 * What a file states that a field is. A `number` has a decimal point, whatever the text beside it
 * has. An `absent` field is NULL, except that it never erases a stored value.
 */
export type StoredAs = 'absent' | 'text' | 'number' | 'time';

/** One row of a file. */
export interface CsvRecord {
  /** Unquoted fields are trimmed; those that are empty or the word NULL are null. */
  readonly fields: readonly (string | null)[];
  /** By field. CSV states nothing, so its fields are read by their spelling. */
  readonly storedAs?: readonly (StoredAs | undefined)[];
  /** The line on which it begins, from 1. */
  readonly line: number;
  /** The fields are incomplete. */
  readonly isBroken: boolean;
  /** Why it is broken, unless for `BROKEN_REASON`. */
  readonly problem?: string;
}

/** Why a line of CSV is broken. */
export const BROKEN_REASON =
  'a quote is not closed, or text follows it; double the quotes inside a value, or set ' +
  `escape='backslash' if they are written \\", or quote='"' if single quotes are ordinary characters`;

/** The characters of one row that are held in memory. */
export const MAX_RECORD_LENGTH = 1 << 22;
/**
 * More columns than a table can have, since `ignore` may leave some out. The rows of CSV need no
 * such limit, because each of their columns takes space in the file.
 */
export const MAX_COLUMNS = 4096;

/** A row that is refused. */
export function brokenRecord(line: number, problem: string): CsvRecord {
  return { fields: [], line, isBroken: true, problem };
}

/** A record whose fields are still to be set. */
export interface OpenRecord extends CsvRecord {
  readonly fields: (string | null)[];
  readonly storedAs: (StoredAs | undefined)[];
}

/** A row in which all fields are absent. */
export function absentRecord(width: number, line: number): OpenRecord {
  const record: OpenRecord = { fields: [], storedAs: [], line, isBroken: false };
  for (let i = 0; i < width; i++) {
    record.fields.push(null);
    record.storedAs.push('absent');
  }
  return record;
}

/** Reads text that may be split anywhere. Blank lines are left out. */
export class RecordReader {
  /** Values from which the apostrophe before a formula was removed. */
  unescapedFormulas = 0;
  readonly #dialect: Dialect;
  readonly #normalizer: QuoteNormalizer;
  readonly #keepsBlankLines: boolean;
  readonly #parser: Papa.Parser;
  #records: CsvRecord[] = [];
  /** The text being parsed, and where its current record begins. */
  #text = '';
  #start = 0;
  #line: number;

  /** With `keepsBlankLines`, a blank line is a record of one NULL. */
  constructor(dialect: Dialect, { keepsBlankLines = false, firstLine = 1 } = {}) {
    this.#line = firstLine;
    this.#keepsBlankLines = keepsBlankLines;
    this.#dialect = dialect;
    this.#normalizer = new QuoteNormalizer(dialect);
    this.#parser = new Papa.Parser({
      delimiter: dialect.separator,
      newline: dialect.newline,
      step: ({ data, meta }: Papa.ParseStepResult<string[][]>) => this.#take(data[0]!, meta.cursor),
    });
  }

  /** Values that were in single quotes. */
  get singleQuoted(): number {
    return this.#normalizer.singleQuoted;
  }

  /** Returns the records that are complete. */
  push(piece: string): CsvRecord[] {
    const records = this.#parse(this.#normalizer.push(piece, false));
    if (this.#text.length + this.#normalizer.pendingLength > MAX_RECORD_LENGTH)
      throw new ImportError(`line ${this.#line} is longer than 4 MiB; this is not a CSV file`);
    return records;
  }

  /** Returns the remaining records. */
  end(): CsvRecord[] {
    return this.#parse(this.#normalizer.push(this.#dialect.newline, true));
  }

  #parse(text: string): CsvRecord[] {
    this.#records = [];
    this.#text += text;
    this.#start = 0;
    this.#parser.parse(this.#text, 0, true);
    this.#text = this.#text.slice(this.#start);
    return this.#records;
  }

  /**
   * The library does not report which fields were quoted, so their positions in the text are
   * reconstructed from their lengths.
   */
  #take(values: string[], end: number): void {
    const { separator, newline, isAligned = false } = this.#dialect;
    const text = this.#text;
    const fields: (string | null)[] = values;
    const line = this.#line++;
    const isBlank = values.length === 1 && text.slice(this.#start, end).trim() === '';
    const isBroken = values.at(-1) === BROKEN_QUOTES;
    let at = this.#start;
    let count = 0;
    for (let i = 0; i < values.length; i++) {
      const value = values[i]!;
      if (text[at] === '"') {
        this.#line += occurrences(value, newline);
        at += value.length + occurrences(value, '"') + 2;
        if (i + 1 < values.length) at = text.indexOf(separator, at) + 1;
        fields[count++] = this.#dialect.hasEscapedFormulas ? this.#unescape(value) : value;
      } else {
        at += value.length + 1;
        const trimmed = value.trim();
        if (isAligned && trimmed === '') continue;
        const isNull = trimmed === '' || (trimmed.length === 4 && /^null$/i.test(trimmed));
        fields[count++] = isNull ? null : trimmed;
      }
    }
    if (isAligned) fields.length = count;
    this.#start = end;
    if (!isBlank || this.#keepsBlankLines) this.#records.push({ fields, line, isBroken });
  }

  #unescape(value: string): string {
    const text = unescapeFormula(value);
    if (text !== value) this.unescapedFormulas++;
    return text;
  }
}

/** Counts the occurrences of a character. */
export function occurrences(text: string, character: string): number {
  let count = 0;
  for (let at = text.indexOf(character); at >= 0; at = text.indexOf(character, at + 1)) count++;
  return count;
}
