/** Splits editor text into statements. Pure. */

/** The offsets of a statement, excluding its semicolon and surrounding white space. */
export interface Span {
  readonly from: number;
  readonly to: number;
}

/** Matches comments, string literals and quoted names, including unterminated ones. */
export const QUOTED =
  /--[^\n]*|\/\*[^*]*(?:\*(?!\/)[^*]*)*(?:\*\/)?|'(?:\\[^]|[^'\\])*['\\]?|"(?:\\[^]|[^"\\])*["\\]?|`[^`]*`?/u
    .source;

// Backtracking: `QUOTED` is checked, and the other alternative has no loop.
const TOKENS = new RegExp(`${QUOTED}|;`, 'gu');

/** Returns all statements. Semicolons inside quotes and comments are not separators, and comments alone are no statement. */
export function statementsOf(text: string): Span[] {
  const spans: Span[] = [];
  let from = 0;
  const end = (to: number): void => {
    const part = text.slice(from, to);
    const trimmed = part.trim();
    if (trimmed.replaceAll(TOKENS, (token) => (/^[-/]/u.test(token) ? '' : token)).trim() !== '') {
      const start = from + part.indexOf(trimmed);
      spans.push({ from: start, to: start + trimmed.length });
    }
  };
  for (const token of text.matchAll(TOKENS)) {
    if (token[0] !== ';') continue;
    end(token.index);
    from = token.index + 1;
  }
  end(text.length);
  return spans;
}

/** Returns the last statement that starts at or before the cursor, or else the first one. */
export function statementAt(text: string, cursor: number): Span | undefined {
  const spans = statementsOf(text);
  return spans.findLast(({ from }) => from <= cursor) ?? spans[0];
}

/** Joins statements with semicolons, on a line of their own where a comment could swallow them. */
export function joinStatements(texts: readonly string[]): string {
  const mayEndInComment = (text: string): boolean => text.includes('--', text.lastIndexOf('\n'));
  return texts
    .map((text) => (mayEndInComment(text) ? `${text}\n` : text))
    .join(';\n')
    .trimEnd();
}
