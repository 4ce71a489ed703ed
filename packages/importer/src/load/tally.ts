/** Counts the outcomes of a file's rows. */
import { ImportError } from '../import-error.ts';

/** A row that was not imported. */
export interface RefusedRow {
  readonly line: number;
  readonly reason: string;
}

const LISTED_ROWS = 10;

/** For a finished import, read = written + discarded + repeated + refused. */
export class Tally {
  read = 0;
  written = 0;
  /** Rows whose timestamps the table had before, and kept. */
  discarded = 0;
  /** Rows with the table and timestamp of an earlier row of the file. */
  repeated = 0;
  refused = 0;
  firstRepeatedLine: number | undefined;
  /** The server's first warning about rows that it has stored. */
  warning: string | undefined;
  /** The first refused rows, by line. */
  readonly refusedRows: RefusedRow[] = [];
  readonly #maxRefused: number;

  constructor(maxRefused: number) {
    this.#maxRefused = maxRefused;
  }

  /** The server accepted `rows`, of which `repeated` are repeats. */
  accept(rows: number, repeated: number, firstRepeatedLine: number | undefined): void {
    this.written += rows - repeated;
    this.repeated += repeated;
    this.firstRepeatedLine ??= firstRepeatedLine;
  }

  /** Throws ImportError when too many rows are refused. */
  refuse(line: number, reason: string): void {
    this.refusedRows.push({ line, reason });
    this.refusedRows.sort((a, b) => a.line - b.line).splice(LISTED_ROWS);
    if (++this.refused > this.#maxRefused)
      throw new ImportError(
        `more than ${this.#maxRefused} row(s) were refused; max_errors raises this limit`,
      );
  }
}
