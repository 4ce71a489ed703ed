import { ErrorCode, TaosError, withHint, type SqlDialect } from '@tdnode/common';
import type { Session } from '@tdnode/contracts';
import { printName, quoteEscaped } from '@tdnode/sql';
import { firstColumnStrings } from '../select/first-column-strings.ts';
import { failureOf } from '../write/write-errors.ts';
import type { StatementParts } from './dispatcher.ts';
import { respellingsOf, withName, type Respelling } from './respellings.ts';
import { isOwnAndShort, tryStatement, type SentStatement } from './trial.ts';

/** Limits the work for one refused statement. It is enough to correct about six names. */
const MAX_TRIALS = 16;

/** The errors of a name that SQL has read as a keyword, or in lower case. */
const MISREAD: ReadonlySet<number> = new Set([
  ErrorCode.TSC_SQL_SYNTAX_ERROR,
  ErrorCode.TSC_INVALID_OPERATION,
  ErrorCode.MND_INVALID_TABLE_NAME,
  ErrorCode.MND_INVALID_DB,
  ErrorCode.MND_DB_NOT_SELECTED,
]);

const MISSING_TABLE = /^there is no table ([^.]+)\.([\w:]+)$/u;
/** The binder names a column that differs only in case. */
const OTHER_COLUMN = /, but one that is written `?([\w:]+)`?$/u;

const decoder = new TextDecoder();

/** A statement, and why it is refused. Without an error, it is accepted. */
interface Attempt {
  readonly text: string;
  readonly error: TaosError | undefined;
  /** The names that differ from what was sent. */
  readonly spellings: readonly string[];
}

/**
 * Tries a refused statement with backquotes around the names at fault, and returns its error with
 * the spellings under which it is accepted. Such names are common, because senders name metrics and
 * labels without regard for SQL's keywords, or for its folding of unquoted names to lower case.
 */
export async function withWorkingSpelling(
  error: unknown,
  sent: SentStatement,
  dialect: SqlDialect,
  parts: StatementParts,
): Promise<unknown> {
  if (!(error instanceof TaosError) || !MISREAD.has(error.code)) return error;
  if (!isOwnAndShort(sent, error)) return error;
  const spellings = await new Speller(sent, dialect, parts).spellingsFor(error);
  const unnamed = [...new Set(spellings)].filter((one) => error.detail?.endsWith(one) !== true);
  return unnamed.length === 0 ? error : withHint(error, `write ${unnamed.join(' and ')}`);
}

class Speller {
  readonly #sent: SentStatement;
  readonly #dialect: SqlDialect;
  readonly #parts: StatementParts;
  #trials = 0;

  constructor(sent: SentStatement, dialect: SqlDialect, parts: StatementParts) {
    this.#sent = sent;
    this.#dialect = dialect;
    this.#parts = parts;
  }

  async spellingsFor(error: TaosError): Promise<readonly string[]> {
    const text = decoder.decode(this.#sent.sql);
    const mended = await this.#mend({ text, error, spellings: [] });
    if (mended === undefined) return [];
    // A trial only parses and binds. If the original text passes it too, the error came from a
    // later step, and the spelling is not the cause.
    return (await this.#refusalOf(text)) === undefined ? [] : mended.spellings;
  }

  /** Changes one name after another, as long as each gets the statement further. */
  async #mend(attempt: Attempt): Promise<Attempt | undefined> {
    const { error } = attempt;
    if (error === undefined) return attempt;
    if (!MISREAD.has(error.code)) return undefined;
    for await (const { text, spelling, control } of this.#respellings(attempt.text, error)) {
      if (this.#trials++ >= MAX_TRIALS) return undefined;
      const next = {
        text,
        error: await this.#refusalOf(text),
        spellings: [...attempt.spellings, spelling],
      };
      if (next.error !== undefined && isSameFault(error, next.error)) continue;
      if (control !== undefined && (await this.#refusalOf(control)) === undefined) continue;
      const mended = await this.#mend(next);
      if (mended !== undefined) return mended;
      // The table exists under this name, whatever else is wrong.
      if (error.code === ErrorCode.MND_INVALID_TABLE_NAME && attempt.spellings.length === 0)
        return next;
    }
    return undefined;
  }

  async *#respellings(text: string, error: TaosError): AsyncGenerator<Respelling> {
    const detail = error.detail ?? '';
    const [, column] = OTHER_COLUMN.exec(detail) ?? [];
    if (column !== undefined) return yield withName(text, column);
    yield* respellingsOf(text, error);
    const [, db, table] = MISSING_TABLE.exec(detail) ?? [];
    if (db === undefined || table === undefined) return;
    for (const name of await this.#supertablesLike(db, table)) yield withName(text, name);
  }

  #refusalOf(text: string): Promise<TaosError | undefined> {
    const sent = { ...this.#sent, sql: Buffer.from(text) };
    return failureOf(tryStatement(this.#dialect, sent, this.#parts));
  }

  /** The supertables that the user may see, and whose names differ from this one only in case. */
  async #supertablesLike(db: string, name: string): Promise<string[]> {
    const { sessions, environment } = this.#parts;
    // The `like` of dialect 2 ignores case.
    const session: Session = sessions.open(this.#sent.context, 2);
    let names: string[] = [];
    const list = async (): Promise<void> => {
      const show = `show ${printName(db)}.stables like ${quoteEscaped(name)}`;
      const result = await environment.mnode.execute(show, session);
      if (result.kind === 'rows') names = await firstColumnStrings(result);
    };
    // Without the list, the statement keeps its own error and gets no hint.
    await failureOf(list());
    return names.filter((one) => one !== name && one.toLowerCase() === name.toLowerCase());
  }
}

/**
 * Whether a new spelling has made no progress: the error is the same or, for a syntax error, no
 * further into the statement.
 */
function isSameFault(before: TaosError, after: TaosError): boolean {
  if (before.code !== after.code) return false;
  if (before.code === ErrorCode.TSC_SQL_SYNTAX_ERROR)
    return (after.position ?? 0) <= (before.position ?? 0);
  return before.detail?.toLowerCase() === after.detail?.toLowerCase();
}
