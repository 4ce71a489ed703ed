/** Sends rows as INSERT statements, one at a time while the next is built, and isolates the rows that the server refuses. */
import { ErrorCode, REFUSE_EXPIRED_HINT } from '@tdnode/common';
import { errorCodeOf, type Database } from '../plan/table-schema.ts';
import { utf8Length } from '../values/column-profile.ts';
import type { Destination, Row } from './row-converter.ts';
import type { Tally } from './tally.ts';
import type { ImportJob } from '../plan/import-plan.ts';
import { ImportError } from '../import-error.ts';

const PLAIN = 'insert into';
/** Unlike a plain insert, it leaves discarded rows out of its count. */
const IGNORE = 'insert or ignore into';
const REPLACE = 'insert or replace into';
/** A row that no query would return must count as refused. */
const HINT = ` ${REFUSE_EXPIRED_HINT}`;
/** Errors that one row can cause. Any other ends the import. */
const ROW_ERRORS: ReadonlySet<unknown> = new Set([
  ErrorCode.TSC_SQL_SYNTAX_ERROR,
  ErrorCode.TSC_INVALID_OPERATION,
  ErrorCode.TSC_INVALID_TABLE_ID_LENGTH,
  ErrorCode.TDB_TIMESTAMP_OUT_OF_RANGE,
]);
/** Begins the detail of an error of some vgroups only. */
const STORED_IN_PART = /^(\d+) of \d+ rows are stored/;

/** Keeps the order of the rows, so that the database's `update` option decides among repeated timestamps. */
export class BatchWriter {
  /** All rows up to this line are written or refused. */
  doneLine = 0;
  readonly #database: Database;
  readonly #maxBytes: number;
  readonly #tally: Tally;
  #rows: Row[] = [];
  readonly #destinations = new Set<Destination>();
  #bytes = 0;
  #head: string;
  /** Whether a plain insert stores the same rows as `#head`. */
  readonly #mayBePlain: boolean;
  /** Rows that a refused statement has stored. The server discards them when they are sent again. */
  #storedEarly = 0;
  /** The statement in flight; resolves with its failure, if any. */
  #sending: Promise<{ readonly error: unknown } | void> = Promise.resolve();

  /** `keepsFirst`: whether the database has `update 0`. */
  constructor(
    { database, maxSqlBytes, options: { overwrite } }: ImportJob,
    keepsFirst: boolean,
    tally: Tally,
  ) {
    this.#database = database;
    if (overwrite === true) this.#head = REPLACE;
    else this.#head = keepsFirst || overwrite === false ? IGNORE : PLAIN;
    this.#mayBePlain = keepsFirst && overwrite !== true;
    this.#maxBytes = maxSqlBytes - this.#head.length - HINT.length;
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
    this.#bytes = 0;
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
      this.#accept(rows, await this.#insert(clausesOf(rows)));
    } catch (error) {
      if (!ROW_ERRORS.has(errorCodeOf(error))) throw error;
      this.#storedEarly += Number(STORED_IN_PART.exec(detailOf(error))?.[1] ?? 0);
      if (rows.length > 1) {
        await this.#send(rows.slice(0, rows.length >> 1));
        return this.#send(rows.slice(rows.length >> 1));
      }
      this.#tally.refuse(rows[0]!.line, reasonOf(error as Error));
    }
    this.doneLine = rows.at(-1)!.doneLine;
  }

  async #insert(clauses: string): Promise<number> {
    try {
      return await this.#database.execute(this.#head + clauses, {
        hint: HINT,
        onWarning: (warning) => (this.#tally.warning ??= warning),
      });
    } catch (cause) {
      if (this.#head === PLAIN || !isOlderServer(cause)) throw cause;
      if (!this.#mayBePlain)
        throw new ImportError('the option overwrite needs release 0.4.0 on all dnodes', { cause });
      // Only the count is lost, so an upgrade need not stop imports.
      this.#head = PLAIN;
      this.#tally.isUncounted = true;
      return this.#insert(clauses);
    }
  }

  #accept(rows: readonly Row[], affected: number): void {
    const repeats = rows.filter((row) => row.isRepeat);
    const missing = Math.max(0, rows.length - repeats.length - affected);
    if (this.#head !== IGNORE) {
      // These counts leave out only what a statement itself repeats.
      this.#tally.accept(rows.length, repeats.length + missing, repeats[0]?.line);
      return;
    }
    const sentTwice = Math.min(missing, this.#storedEarly);
    const discarded = missing - sentTwice;
    this.#storedEarly -= sentTwice;
    this.#tally.discarded += discarded;
    this.#tally.accept(rows.length - discarded, repeats.length, repeats[0]?.line);
  }
}

/** Whether the server, or another dnode of its cluster, does not know `insert or …`. */
function isOlderServer(error: unknown): boolean {
  return (
    errorCodeOf(error) === ErrorCode.COM_OPS_NOT_SUPPORT ||
    detailOf(error).startsWith('expected INSERT INTO')
  );
}

function detailOf(error: unknown): string {
  return (error as { readonly detail?: string }).detail ?? '';
}

function clausesOf(rows: readonly Row[]): string {
  const byTable = new Map<Destination, string[]>();
  for (const { destination, time, values } of rows) {
    const text = destination.rowStart + time + values;
    const parts = byTable.get(destination);
    if (parts === undefined) byTable.set(destination, [destination.clause, text]);
    else parts.push(text);
  }
  return Array.from(byTable.values(), (parts) => parts.join('')).join('');
}

function reasonOf({ message, detail }: Error & { readonly detail?: string }): string {
  const text = message.replace(/^invalid SQL: /, '');
  if (detail === undefined || detail === '') return text;
  return text === 'Syntax error in SQL' ? detail.replace(/, row 1$/, '') : `${text}: ${detail}`;
}
