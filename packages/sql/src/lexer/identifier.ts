/** Whether a word may name a column, table, database or user. */
import { isDigit, isWordCharacter } from './characters.ts';
import { keywordAt } from './keyword.ts';

/**
 * Letters, digits and `_`, not beginning with a digit, and neither a reserved nor a fallback
 * keyword. `desc` and `tbname` parse where a name is expected, but are not valid names (512
 * `invalid column name`).
 */
export function isIdentifier(name: string): boolean {
  if (!isWord(name)) return false;
  const lower = name.toLowerCase();
  return keywordAt(name, 0, name.length) === 0 && lower !== 'true' && lower !== 'false';
}

/**
 * Letters, digits and `_`, not beginning with a digit: a name that `insert` reads without
 * backquotes.
 */
export function isWord(name: string): boolean {
  if (name.length === 0 || isDigit(name.charCodeAt(0))) return false;
  for (let i = 0; i < name.length; i++) {
    if (!isWordCharacter(name.charCodeAt(i))) return false;
  }
  return true;
}

/** Control characters are invisible in listings, and composite map keys rely on their absence. */
export function hasControlCharacter(name: string): boolean {
  return /\p{Cc}/u.test(name);
}
