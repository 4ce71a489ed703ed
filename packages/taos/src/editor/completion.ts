import { vectorValue } from '@tdnode/common';
import { SQL_WORDS, canFollow, masked } from '@tdnode/sql';
import type { Server } from '../connection/server.ts';
import { FUNCTION_NAMES } from './function-names.ts';

/** readline's completion result: the matches, and the prefix that they replace. */
export type Completion = [hits: string[], part: string];

/** Maximum names fetched per statement, since a database may have millions of tables. */
const MAX_NAMES = 1000;
/** Time limit for fetching names. */
const DEADLINE_MS = 1500;

/** The shell's own words, which the parser does not know, by the text before them. */
const COMMANDS: ReadonlyMap<string, readonly string[]> = new Map([
  ['', ['clear', 'exit', 'help', 'quit', 'set', 'source']],
  ['set', ['dialect', 'max_binary_display_width']],
]);

/** Statements after which the cached names still hold. */
const READS = /^\s*(?:desc|describe|explain|select|show|with)\b/i;
/** Text after which any word may follow: an expression, a list or a string has begun. */
const OPEN_ENDED = /[^\w\s.]|\b(?:select|where)\b/i;
const AFTER_TABLE_WORD = /\b(?:from|into|describe|desc|table|stable|using)\s+[\w.]*$/i;
const AFTER_DATABASE_WORD = /\b(?:use|database)\s+\w*$/i;
const TABLE_OF = /\b(?:from|into|table|stable|using|describe)\s+([a-z_]\w*(?:\.\w+)?)/gi;

const decoder = new TextDecoder();

/**
 * Tab completion of keywords by position, and of database, table and column names. Names are
 * fetched on first use and cached until a statement may have changed them.
 */
export class Completer {
  readonly #server: Server;
  readonly #names = new Map<string, Promise<readonly string[]>>();

  constructor(server: Server) {
    this.#server = server;
  }

  /** Clears the cached names if `statement` may have changed them. */
  invalidate(statement: string): void {
    if (!READS.test(statement)) this.#names.clear();
  }

  /** Completes the last word of `line`. `before` is the statement's earlier lines. */
  async complete(before: string, line: string): Promise<Completion> {
    const { mask, open } = masked(`${before}\n${line}`);
    const statement = mask.slice(mask.lastIndexOf(';') + 1);
    const part = /(?<![\w.])[\w.]*$/.exec(line)![0];
    if (open !== undefined) return [[], part];
    const hits = await this.#candidates(statement, part);
    return [[...new Set(matching(hits, part))].toSorted(), part];
  }

  async #candidates(statement: string, part: string): Promise<readonly string[]> {
    const earlier = statement.slice(0, statement.length - part.length).trim();
    const words = inCaseOf(wordsAfter(earlier), part);
    if (AFTER_DATABASE_WORD.test(statement)) return this.#databases();
    if (/^show$/i.test(earlier)) return words;
    if (part.includes('.')) return this.#qualified(part);
    if (AFTER_TABLE_WORD.test(statement)) {
      const [tables, databases] = await Promise.all([this.#tables(undefined), this.#databases()]);
      const names = [...tables, ...databases.map((name) => `${name}.`)];
      // Most words can be names too, and would bury the real ones.
      return matching(names, part).length > 0 ? names : words;
    }
    const columns = await Promise.all(
      [...statement.matchAll(TABLE_OF)].map((found) => this.#columns(found[1]!)),
    );
    return [...columns.flat(), ...words];
  }

  async #qualified(part: string): Promise<readonly string[]> {
    const [db = ''] = part.split('.');
    return (await this.#tables(db)).map((name) => `${db}.${name}`);
  }

  #databases(): Promise<readonly string[]> {
    return this.#cachedNames('show databases');
  }

  async #tables(db: string | undefined): Promise<readonly string[]> {
    const prefix = db === undefined ? '' : `${db}.`;
    const [supertables, tables] = await Promise.all([
      this.#cachedNames(`show ${prefix}stables`),
      this.#cachedNames(`show ${prefix}tables`),
    ]);
    return [...supertables, ...tables];
  }

  #columns(table: string): Promise<readonly string[]> {
    return this.#cachedNames(`describe ${table}`);
  }

  #cachedNames(sql: string): Promise<readonly string[]> {
    const key = `${this.#server.db ?? ''}\n${sql}`;
    return this.#names.getOrInsertComputed(key, () =>
      this.#firstColumn(sql).catch((): readonly string[] => {
        // No current database, no such table or no server: offer nothing rather than print an error.
        this.#names.delete(key);
        return [];
      }),
    );
  }

  async #firstColumn(sql: string): Promise<readonly string[]> {
    const result = await this.#server.execute(sql, {
      dialect: 2,
      signal: AbortSignal.timeout(DEADLINE_MS),
    });
    const names: string[] = [];
    if (result.kind !== 'rows') return names;
    for await (const batch of result.batches) {
      for (let row = 0; row < batch.rows; row++) {
        const value = vectorValue(batch.columns[0]!, row);
        if (value instanceof Uint8Array) names.push(decoder.decode(value));
        if (names.length === MAX_NAMES) return names;
      }
    }
    return names;
  }
}

/** The words to offer after the start of a statement. */
function wordsAfter(earlier: string): readonly string[] {
  if (OPEN_ENDED.test(earlier)) return [...SQL_WORDS, ...FUNCTION_NAMES];
  const commands = COMMANDS.get(earlier.toLowerCase()) ?? [];
  return [...commands, ...SQL_WORDS.filter((word) => canFollow(earlier, word))];
}

function matching(words: readonly string[], part: string): readonly string[] {
  const lower = part.toLowerCase();
  return words.filter((word) => word.toLowerCase().startsWith(lower));
}

/** Returns the keywords in upper case if the typed prefix starts with a capital. */
function inCaseOf(words: readonly string[], part: string): readonly string[] {
  return /^[A-Z]/.test(part) ? words.map((word) => word.toUpperCase()) : words;
}
