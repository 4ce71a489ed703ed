import { awaitsSelect, canFollow, isBlank, masked, outlineOf, splitScript } from '@tdnode/sql';
import { standsAlone } from './statement.ts';

/** Where the lines come from. */
export type LineSource = 'terminal' | 'file';

const FIRST_WORD =
  /^\s*(?:alter|clear|compact|create|delete|desc|describe|drop|exit|explain|flush|help|import|insert|kill|q|quit|reset|select|set|show|source|subscribe|use)\b/i;
const AWAITS_CLAUSE = /^\s*(?:update|alter\s+s?table)\b/i;
/** Tokens that cannot end a statement. */
const CONTINUES =
  /(?:[,(=<>+*/-]|\b(?:all|and|as|by|explain|from|in|into|or|select|subscribe|tags|using|values|where))\s*$/i;

/**
 * Assembles lines into statements.
 *
 * On a terminal, a statement ends with a semicolon or `\G`, or is a command such as `quit`. In a
 * file it may also end with its line, as in 2.1.2: a statement without a semicolon is complete if
 * its quotes and parentheses are closed and the next line starts like a statement. In files, a
 * trailing backslash continues the line and `#` starts a comment line.
 */
export class LineJoiner {
  readonly #source: LineSource;
  #rest = '';
  /** The separator before the next line; empty after a backslash. */
  #separator = '\n';

  constructor(source: LineSource) {
    this.#source = source;
  }

  /** Whether a statement is unfinished. */
  get isOpen(): boolean {
    return !isBlank(this.#rest) || masked(this.#rest).open !== undefined;
  }

  /** The text of the unfinished statement. */
  get pending(): string {
    return this.#rest;
  }

  /** Adds a line, without its line feed, and returns the statements that it completes. */
  add(line: string): string[] {
    const complete: string[] = [];
    if (this.#source === 'file') {
      if (line.startsWith('#') && masked(this.#rest).open === undefined) return complete;
      if (this.#endsBefore(line)) complete.push(...this.finish());
    }
    const isContinued = this.#source === 'file' && line.endsWith('\\');
    const piece = isContinued ? `${line.slice(0, -1)} ` : line;
    const isWithin = this.#rest !== '';
    this.#rest = isWithin ? this.#rest + this.#separator + piece : piece;
    this.#separator = isContinued ? '' : '\n';
    // Rescan a multi-line statement only at lines that could end it.
    if (isContinued || (isWithin && !/;|\\g\s*$/i.test(line))) return complete;
    const { statements, rest } = splitScript(this.#rest);
    this.#rest = rest;
    complete.push(...statements);
    if (standsAlone(rest)) complete.push(...this.finish());
    else if (!this.isOpen) this.#rest = '';
    return complete;
  }

  /** Ends the input, and returns the pending statement if there is one. */
  finish(): string[] {
    const rest = this.#rest;
    this.#rest = '';
    return isBlank(rest) ? [] : [rest];
  }

  /** Discards the pending statement. */
  clear(): void {
    this.#rest = '';
  }

  #endsBefore(line: string): boolean {
    if (this.#rest === '' || !FIRST_WORD.test(line)) return false;
    const { verb } = outlineOf(line);
    if (verb === 'select' && awaitsSelect(this.#rest)) return false;
    // As in `update t` before `set v = 1`, and `alter table t` before `drop column v`.
    const isClause = ['set', 'drop'].includes(verb) && AWAITS_CLAUSE.test(masked(this.#rest).mask);
    if (isClause && canFollow(this.#rest, verb)) return false;
    const { mask, open } = masked(this.#rest);
    const isNested = mask.replaceAll(/[^(]/g, '').length > mask.replaceAll(/[^)]/g, '').length;
    return open === undefined && !isNested && !CONTINUES.test(mask);
  }
}
