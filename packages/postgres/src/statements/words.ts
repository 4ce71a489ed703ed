/** The parts that the grammars of the session statements share. */
import { Cursor, TokenKind } from '@tdnode/sql';
import { PostgresError, SqlState } from '../wire/errors.ts';
import type { PreparedStatement } from './statement.ts';

const MAX_NAME_LENGTH = 256;

/** A cursor that does not care which words are keywords in TDnode's SQL. */
export class Words extends Cursor {
  constructor(text: string) {
    super(text, { postgres: { parameters: [] } });
  }

  /** The current token in lower case; empty at the end. */
  get word(): string {
    return this.text().toLowerCase();
  }

  /** Consumes the current token if it is one of these words, and returns it. */
  takeAny(...words: string[]): string | undefined {
    const { word } = this;
    if (!words.includes(word)) return undefined;
    this.next();
    return word;
  }

  /** Like `takeAny`, but throws if it is none of them. */
  requireAny(...words: string[]): string {
    return this.takeAny(...words) ?? this.fail(words.join(' or '));
  }

  /** Consumes a phrase if its first word is next. */
  take(first: string, ...rest: string[]): boolean {
    if (this.takeAny(first) === undefined) return false;
    for (const word of rest) this.requireAny(word);
    return true;
  }

  name(): string {
    const isQuoted = this.kind === TokenKind.QUOTED_NAME;
    const name = isQuoted ? this.text().slice(1, -1).replaceAll('""', '"') : this.word;
    if (isQuoted ? name === '' : !/^[\p{L}_][\p{L}\d_$]*$/u.test(name)) this.fail('a name');
    if (name.length > MAX_NAME_LENGTH) this.fail(`a name of at most ${MAX_NAME_LENGTH} characters`);
    this.next();
    return detached(name);
  }

  /** The error for the current token, which PostgreSQL would accept. */
  unsupported(reason: string): PostgresError {
    return new PostgresError(
      SqlState.featureNotSupported,
      `${this.word} is not supported: ${reason}`,
      { position: this.start },
    );
  }
}

/** A copy of part of a statement. A slice would keep the whole statement in memory. */
export function detached(text: string): string {
  return Buffer.from(text).toString();
}

/** A session statement without rows. `run` returns the command tag. */
export function command(
  run: (...args: Parameters<PreparedStatement['execute']>) => string | Promise<string>,
): PreparedStatement {
  return {
    isWrite: false,
    describe: async () => undefined,
    execute: async (parameters, signal) => ({ kind: 'done', tag: await run(parameters, signal) }),
  };
}
