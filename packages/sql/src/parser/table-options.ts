/** Productions for the options that follow a table's definition. */
import type { TableOptions } from '../ast/table.ts';
import { TokenKind } from '../lexer/token-kind.ts';
import type { ContextualWord } from '../lexer/words.ts';
import type { Cursor } from './cursor.ts';
import { parseName, parseSigned } from './name.ts';
import { atDuration, parseKeep } from './option-durations.ts';
import { parseSwitch } from './token.ts';

/**
 * options ::= ('keep' (signed | DURATION | STRING) | 'comment' STRING | 'ttl' signed | 'schema_lock' switch | 'sma' '(' name (',' name)* ')')*
 *
 * Only `keep` is reserved: the other words may name the next table of a `create table`.
 */
export function parseTableOptions(cursor: Cursor): TableOptions {
  const options: { -readonly [Name in keyof TableOptions]: TableOptions[Name] } = {};
  for (;;) {
    if (cursor.optionalKeyword('keep')) {
      options.keep = parseKeepDays(cursor);
    } else if (optionalOption(cursor, 'comment')) {
      options.comment =
        cursor.kind === TokenKind.STRING ? cursor.stringValue() : cursor.fail('a string');
      cursor.next();
    } else if (optionalOption(cursor, 'sma')) {
      options.sma = cursor.listInParens((at) => parseName(at, 'a column name'));
    } else if (optionalOption(cursor, 'ttl')) {
      options.ttl = parseSigned(cursor);
    } else if (optionalOption(cursor, 'schema_lock')) {
      options.schemaLock = parseSwitch(cursor);
    } else {
      return options;
    }
  }
}

/** days ::= signed | DURATION | STRING */
export function parseKeepDays(cursor: Cursor): number {
  return atDuration(cursor) ? Number(parseKeep(cursor).text) : parseSigned(cursor);
}

function optionalOption(cursor: Cursor, word: ContextualWord): boolean {
  if (!cursor.atWord(word)) return false;
  const next = cursor.peek();
  if (next.kind === TokenKind.DOT || next.word === 'using') return false;
  cursor.next();
  return true;
}
