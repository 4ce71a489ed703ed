import { TaosError } from '@tdnode/common';
import { Cursor } from './cursor.ts';
import { parseWhole } from './statement.ts';

/**
 * Whether the parser of dialect 2 accepts `word` after `before`, the start of a statement. In
 * queries the result may be false for a valid word, because the meaning of some words, such as
 * `left`, depends on the token after them.
 */
export function canFollow(before: string, word: string): boolean {
  // The last space tells the end of the word from the end of the text.
  const sql = `${before}\n${word} `;
  const cursor = new Cursor(sql, { dialect: 2, maxSqlLength: Infinity });
  try {
    parseWhole(cursor, sql);
    return true;
  } catch (error) {
    if (!(error instanceof TaosError)) throw error;
    // Some productions consume a token before they look at it, and then report their own start.
    return error.position === sql.length || cursor.previousEnd === sql.length;
  }
}
