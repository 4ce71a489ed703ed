/** The formats of COPY's data, as its reader and writer see them. */
import { PostgresError, SqlState } from '../wire/errors.ts';

/** The text or CSV format. Single characters are ASCII codes. */
export interface TextFormat {
  readonly name: 'text' | 'csv';
  readonly delimiter: number;
  readonly nullText: Uint8Array;
  /** With `match`, the header must have the names of the columns. */
  readonly header: boolean | 'match';
  /** The remaining properties apply only to CSV. */
  readonly quote: number;
  readonly escape: number;
  readonly forceQuote: ColumnChoice;
  readonly forceNull: ColumnChoice;
  readonly forceNotNull: ColumnChoice;
}

/** The columns that an option applies to. */
export type ColumnChoice = readonly string[] | 'all';

/** Any format. */
export type CopyFormat = TextFormat | { readonly name: 'binary' };

export const LF = 10;
export const CR = 13;
export const BACKSLASH = 92;

/** A line of only this text ends the data. */
export const END_MARKER: Uint8Array = Buffer.from('\\.');
export const BYTE_ORDER_MARK: Uint8Array = Buffer.from('\uFEFF');
/** The letters that follow a backslash for the bytes from `FIRST_ESCAPED` on. */
export const ESCAPE_LETTERS: Uint8Array = Buffer.from('btnvfr');
export const FIRST_ESCAPED = 8;
export const BINARY_SIGNATURE: Uint8Array = Buffer.from('PGCOPY\n\xFF\r\n\0', 'latin1');

/** Whether `bytes[from, to)` equals `text`. */
export function isText(bytes: Uint8Array, from: number, to: number, text: Uint8Array): boolean {
  if (to - from !== text.length) return false;
  for (let i = 0; i < text.length; i++) if (bytes[from + i] !== text[i]) return false;
  return true;
}

/** For each column, whether it is chosen. Throws TaosError if a chosen one is not among them. */
export function chosenColumns(choice: ColumnChoice, names: readonly string[]): boolean[] {
  if (choice === 'all') return names.map(() => true);
  const chosen = new Set(choice);
  for (const name of chosen)
    if (!names.includes(name))
      throw new PostgresError(
        SqlState.undefinedColumn,
        `there is no column "${name}" in this copy`,
      );
  return names.map((name) => chosen.has(name));
}
