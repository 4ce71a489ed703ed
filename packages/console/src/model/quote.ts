/** Quoting of SQL identifiers and string literals. Pure. */
import { quoteEscaped, quoteName as backquoted } from '@tdnode/sql';
import { keywords } from 'console:dialect';

export { quoteEscaped as quoteText };

const words = new Set(keywords);

/** Returns the name, in backquotes if it needs them. */
export function quoteName(name: string): string {
  const isPlain = /^[a-z_][a-z0-9_]*$/u.test(name) && !words.has(name);
  return isPlain ? name : backquoted(name);
}

/** Returns a `like` pattern literal that matches a substring. In it, `%`, `_` and a backslash match any character. */
export function likeText(part: string): string {
  return quoteEscaped(`%${part.replaceAll(/[\\%]/gu, '_')}%`);
}
