/**
 * Sends typed rows as INSERT statements, to a dnode of a release before 0.5.0. Such a dnode refuses
 * a whole statement for one row, so a statement is halved until its bad rows stand alone.
 */
import { utf8Length, ErrorCode, vectorValue } from '@tdnode/common';
import { quoteEscaped, quoteName } from '@tdnode/sql';
import { ImportError } from '../import-error.ts';
import {
  causeOf,
  errorCodeOf,
  qualifiedName,
  type ImportOutcome,
  type ImportedRows,
} from '../plan/table-schema.ts';
import { literalOf } from './literal.ts';

/** Runs an insert in dialect 2. */
export type RunInsert = (
  sql: string,
) => Promise<{ readonly rows: number; readonly warning?: string | undefined }>;

/** A row as SQL, and the text that must precede it unless the previous row has the same. */
interface SqlRow {
  readonly position: number;
  readonly clause: string;
  readonly values: string;
}

const PLAIN = 'insert into';
/** Unlike a plain insert, it leaves discarded rows out of its count. */
const IGNORE = 'insert or ignore into';
const REPLACE = 'insert or replace into';
/** Errors that one row can cause. Any other ends the import. */
const ROW_ERRORS: ReadonlySet<unknown> = new Set([
  ErrorCode.TSC_SQL_SYNTAX_ERROR,
  ErrorCode.TSC_INVALID_OPERATION,
  ErrorCode.TSC_INVALID_TABLE_ID_LENGTH,
  ErrorCode.TDB_TIMESTAMP_OUT_OF_RANGE,
]);
/** Matches the detail of an error from a statement that failed in only some of its vgroups. */
const STORED_IN_PART = /^(\d+) of \d+ rows are stored/;

/** Stores the valid rows, in statements of up to `maxSqlBytes`. */
export async function insertRows(
  rows: ImportedRows,
  run: RunInsert,
  maxSqlBytes: number,
): Promise<ImportOutcome> {
  const inserts = new Inserts(rows, run);
  let statement: SqlRow[] = [];
  let bytes = REPLACE.length;
  for (const row of sqlRowsOf(rows)) {
    const clauseBytes = utf8Length(row.clause);
    const valueBytes = utf8Length(row.values);
    if (statement.length > 0 && bytes + clauseBytes + valueBytes > maxSqlBytes) {
      await inserts.send(statement);
      statement = [];
      bytes = REPLACE.length;
    }
    bytes += valueBytes + (row.clause === statement.at(-1)?.clause ? 0 : clauseBytes);
    statement.push(row);
  }
  await inserts.send(statement);
  return inserts.outcome;
}

function* sqlRowsOf({ set, isByTags, omitted, tagTypes }: ImportedRows): Generator<SqlRow> {
  const { db, supertable, tagNames = [], columns, batch } = set;
  const tagList = tagNames.map(quoteName);
  let position = 0;
  for (const { name, rows, tags } of set.tables) {
    const literals = tags.map((tag, i) => literalOf(tag, tagTypes[i]!));
    let target = qualifiedName({ db, name });
    let [firstNames, firstValues]: string[][] = [[], []];
    if (supertable !== undefined && isByTags)
      // The server reads the hint only directly after `into`. Every clause has it, because any of
      // them may become the first of a statement. Releases before 0.4.0 ignore it.
      target = `/*+ by_tags */ ${target} using ${qualifiedName({ db, name: supertable })} (${tagList.join()}) tags (${literals.join()})`;
    else if (supertable !== undefined) {
      // Unlike USING, this form refuses a name that belongs to a table outside the supertable.
      target = qualifiedName({ db, name: supertable });
      firstNames = ['tbname', ...tagList];
      firstValues = [quoteEscaped(name), ...literals];
    }
    for (const end = position + rows; position < end; position++) {
      const names = [...firstNames!];
      const values = [...firstValues!];
      for (const [i, column] of columns.entries()) {
        if (omitted[i]?.[position] === 1) continue;
        names.push(quoteName(column.name));
        values.push(literalOf(vectorValue(batch.columns[i]!, position), column.type));
      }
      yield {
        position,
        clause: ` ${target} (${names.join()}) values `,
        values: `(${values.join()})`,
      };
    }
  }
}

/** The statements of one batch. */
class Inserts {
  readonly #run: RunInsert;
  /** Whether a plain insert stores the same rows as `#head`. */
  readonly #mayBePlain: boolean;
  readonly #refusals: { reason: string; rows: number[] }[] = [];
  #head: string;
  #discarded: number | undefined = 0;
  #warning: string | undefined;

  constructor({ rule, keepsFirst }: ImportedRows, run: RunInsert) {
    this.#run = run;
    this.#mayBePlain = rule === undefined;
    if (rule === 'overwrite') this.#head = REPLACE;
    else this.#head = keepsFirst || rule === 'ignore' ? IGNORE : PLAIN;
  }

  get outcome(): ImportOutcome {
    const discarded = this.#discarded && Math.max(0, this.#discarded);
    return { refusals: this.#refusals, discarded, warning: this.#warning };
  }

  async send(rows: readonly SqlRow[]): Promise<void> {
    try {
      this.#countDiscarded(rows.length - (await this.#insert(rows)));
    } catch (error) {
      if (!ROW_ERRORS.has(errorCodeOf(error))) throw error;
      // The failed statement may have stored some rows. Sending them again is harmless, but they
      // will then count as discarded, so they are subtracted here.
      this.#countDiscarded(-Number(STORED_IN_PART.exec(detailOf(error))?.[1] ?? 0));
      if (rows.length === 1)
        return void this.#refusals.push({ reason: causeOf(error), rows: [rows[0]!.position] });
      await this.send(rows.slice(0, rows.length >> 1));
      await this.send(rows.slice(rows.length >> 1));
    }
  }

  #countDiscarded(rows: number): void {
    if (this.#head === IGNORE) this.#discarded! += rows;
  }

  /** Returns the affected rows. */
  async #insert(rows: readonly SqlRow[]): Promise<number> {
    const text = rows.map(({ clause, values }, i) =>
      clause === rows[i - 1]?.clause ? values : clause + values,
    );
    try {
      const result = await this.#run(this.#head + text.join(''));
      this.#warning ??= result.warning;
      return result.rows;
    } catch (cause) {
      if (this.#head === PLAIN || !lacksRules(cause)) throw cause;
      if (!this.#mayBePlain)
        throw new ImportError('the option overwrite needs release 0.4.0 on all dnodes', { cause });
      // A plain insert stores the same rows, and only loses the count of discarded ones. So imports
      // go on while a cluster is being upgraded.
      this.#head = PLAIN;
      this.#discarded = undefined;
      return this.#insert(rows);
    }
  }
}

/** Whether the server, or another dnode of its cluster, does not know `insert or …`. */
function lacksRules(error: unknown): boolean {
  return (
    errorCodeOf(error) === ErrorCode.COM_OPS_NOT_SUPPORT ||
    detailOf(error).startsWith('expected INSERT INTO')
  );
}

function detailOf(error: unknown): string {
  return (error as { readonly detail?: string }).detail ?? '';
}
