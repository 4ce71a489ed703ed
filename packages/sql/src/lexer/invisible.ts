/** Characters that look like a space or like nothing. They come with text pasted from documents and web pages. */
import { syntaxError, type TaosError } from '@tdnode/common';
import { mayBeginStatement } from './characters.ts';
import { Lexer } from './lexer.ts';
import { TokenKind } from './token-kind.ts';

const INVISIBLE = /(?![\0-\x7f])[\p{Z}\p{Cc}\p{Default_Ignorable_Code_Point}]/uy;

const NAMES: ReadonlyMap<number, string> = new Map([
  [0xa0, 'no-break space'],
  [0xad, 'soft hyphen'],
  [0x200b, 'zero-width space'],
  [0x202f, 'narrow no-break space'],
  [0x3000, 'ideographic space'],
  [0xfeff, 'byte order mark'],
]);

/**
 * The error for the first such character outside the strings, quoted names and comments of a
 * statement that has failed to parse, or undefined if there is none. After the `;`, it counts only
 * if another statement follows.
 */
export function invisibleCharacterError(sql: string): TaosError | undefined {
  const lexer = new Lexer(sql);
  let first = -1;
  let isEnded = false;
  for (lexer.advance(); lexer.kind !== TokenKind.END; lexer.advance()) {
    INVISIBLE.lastIndex = lexer.start;
    if (lexer.kind === TokenKind.ILLEGAL && INVISIBLE.test(sql)) {
      if (!isEnded) return errorAt(sql, lexer.start);
      if (first < 0) first = lexer.start;
    } else if (lexer.kind === TokenKind.SEMICOLON) {
      isEnded = true;
    } else if (isEnded) {
      const isStatement = mayBeginStatement(sql.charCodeAt(lexer.start));
      return first >= 0 && isStatement ? errorAt(sql, first) : undefined;
    }
  }
  return undefined;
}

function errorAt(sql: string, at: number): TaosError {
  const code = sql.codePointAt(at)!;
  const number = code.toString(16).toUpperCase().padStart(4, '0');
  return syntaxError(
    `found an invisible character, U+${number}${NAMES.has(code) ? ` (${NAMES.get(code)})` : ''}, at character ${at + 1}: remove it, or replace it with a space`,
    at,
  );
}
