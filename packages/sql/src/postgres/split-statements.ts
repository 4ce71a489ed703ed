/** Divides the text of a PostgreSQL query message at its semicolons. */
import { TokenKind } from '../lexer/token-kind.ts';
import { PostgresLexer } from './lexer.ts';

/** One statement, from its first token to its last, without the semicolon. */
export interface StatementText {
  readonly text: string;
  readonly start: number;
  /** The first token, in lower case. */
  readonly firstWord: string;
  /** The highest `$n`. */
  readonly parameterCount: number;
}

/** Accepts any text, and leaves out empty statements. */
export function splitStatements(text: string): StatementText[] {
  const statements: StatementText[] = [];
  const lexer = new PostgresLexer(text);
  do {
    lexer.advance();
    const { start } = lexer;
    const firstWord = text.slice(start, lexer.end).toLowerCase();
    let end = start;
    let parameterCount = 0;
    for (; lexer.kind !== TokenKind.END && lexer.kind !== TokenKind.SEMICOLON; lexer.advance()) {
      ({ end } = lexer);
      if (lexer.kind === TokenKind.PARAMETER)
        parameterCount = Math.max(parameterCount, Number(text.slice(lexer.start + 1, end)));
    }
    if (end > start)
      statements.push({ text: text.slice(start, end), start, firstWord, parameterCount });
  } while (lexer.kind !== TokenKind.END);
  return statements;
}
