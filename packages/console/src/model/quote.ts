/** Quoting of SQL identifiers and string literals. Pure. */
import { keywords } from 'console:dialect';

const words = new Set(keywords);

/** Returns the name, in backquotes if it needs them. */
export function quoteName(name: string): string {
  const isPlain = /^[a-z_][a-z0-9_]*$/u.test(name) && !words.has(name);
  return isPlain ? name : `\`${name.replaceAll('`', '``')}\``;
}

/** Returns a string literal. */
export function quoteText(text: string): string {
  return `'${text.replaceAll('\\', '\\\\').replaceAll("'", "\\'")}'`;
}

/** Returns a `like` pattern literal that matches a substring. In it, `%`, `_` and a backslash match any character. */
export function likeText(part: string): string {
  return quoteText(`%${part.replaceAll(/[\\%]/gu, '_')}%`);
}
