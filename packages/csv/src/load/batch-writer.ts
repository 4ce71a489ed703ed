/** Sends rows as INSERT statements, one at a time while the next is built, and isolates the rows that the server refuses. */
import { ErrorCode } from '@tdnode/common';
import { errorCodeOf, type Database } from '../plan/table-schema.ts';
import { utf8Length } from '../values/column-profile.ts';
import type { Destination, Row } from './row-converter.ts';
import type { Tally } from './tally.ts';

const HEAD = 'insert into';
/** Errors that one row can cause. Any other ends the import. */
const ROW_ERRORS: ReadonlySet<unknown> = new Set([
  ErrorCode.TSC_SQL_SYNTAX_ERROR,
  ErrorCode.TSC_INVALID_OPERATION,
  ErrorCode.TSC_INVALID_TABLE_ID_LENGTH,
  ErrorCode.TDB_TIMESTAMP_OUT_OF_RANGE,
]);

/** Keeps the order of the rows, so that the database's `update` option decides among repeated timestamps. */
export class BatchWriter {
  /** All rows up to this line are written or refused. */
  doneLine = 0;
  readonly #database: Database;
  readonly #maxBytes: number;
  readonly #tally: Tally;
  #rows: Row[] = [];
  readonly #destinations = new Set<Destination>();
  #bytes = HEAD.length;
  /** The statement in flight; resolves with its failure, if any. */
  #sending: Promise<{ readonly error: unknown } | void> = Promise.resolve();

  constructor(database: Database, maxBytes: number, tally: Tally) {
    this.#database = database;
    this.#maxBytes = maxBytes;
    this.#tally = tally;
  }

  /** Adds a row; false if the statement is full and must be flushed first. */
  add(row: Row): boolean {
    const isNew = !this.#destinations.has(row.destination);
    const bytes =
      row.destination.rowStartBytes +
      row.time.length +
      utf8Length(row.values) +
      (isNew ? row.destination.clauseBytes : 0);
    if (this.#rows.length > 0 && this.#bytes + bytes > this.#maxBytes) return false;
    if (isNew) this.#destinations.add(row.destination);
    this.#rows.push(row);
    this.#bytes += bytes;
    return true;
  }

  /** Waits for the previous statement, then sends this one. `next` becomes the first row of the following one. */
  async flush(next?: Row): Promise<void> {
    await this.drain();
    const rows = this.#rows;
    this.#rows = [];
    this.#destinations.clear();
    this.#bytes = HEAD.length;
    if (next !== undefined) this.add(next);
    if (rows.length > 0) this.#sending = this.#send(rows).catch((error: unknown) => ({ error }));
  }

  /** Waits for the statement in flight; throws its error. */
  async drain(): Promise<void> {
    const failure = await this.#sending;
    if (failure !== undefined) throw failure.error;
  }

  /** A refused statement is halved until its bad rows stand alone. Rows that it stored in part are harmless to send again. */
  async #send(rows: readonly Row[]): Promise<void> {
    try {
      const affected = await this.#database.execute(statementOf(rows));
      const known = rows.reduce((count, row) => count + (row.isRepeat ? 1 : 0), 0);
      this.#tally.accept(
        rows.length,
        Math.max(known, rows.length - affected),
        rows.find((row) => row.isRepeat)?.line,
      );
    } catch (error) {
      if (!ROW_ERRORS.has(errorCodeOf(error))) throw error;
      if (rows.length > 1) {
        await this.#send(rows.slice(0, rows.length >> 1));
        return this.#send(rows.slice(rows.length >> 1));
      }
      this.#tally.refuse(rows[0]!.line, reasonOf(error as Error));
    }
    this.doneLine = rows.at(-1)!.doneLine;
  }
}

function statementOf(rows: readonly Row[]): string {
  const byTable = new Map<Destination, string[]>();
  for (const { destination, time, values } of rows) {
    const text = destination.rowStart + time + values;
    const parts = byTable.get(destination);
    if (parts === undefined) byTable.set(destination, [destination.clause, text]);
    else parts.push(text);
  }
  return HEAD + Array.from(byTable.values(), (parts) => parts.join('')).join('');
}

function reasonOf({ message, detail }: Error & { readonly detail?: string }): string {
  const text = message.replace(/^invalid SQL: /, '');
  if (detail === undefined || detail === '') return text;
  return text === 'Syntax error in SQL' ? detail.replace(/, row 1$/, '') : `${text}: ${detail}`;
}
