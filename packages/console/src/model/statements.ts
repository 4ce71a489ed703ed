/** Splits editor text into statements. Pure. */
import { isBlank, splitScript } from '@tdnode/sql';

/** The offsets of a statement, excluding its semicolon and surrounding white space. */
export interface Span {
  readonly from: number;
  readonly to: number;
}

/** Returns all statements. Semicolons inside quotes and comments are not separators, and comments alone are no statement. */
export function statementsOf(text: string): Span[] {
  const { statements, rest } = splitScript(text);
  const spans: Span[] = [];
  let start = 0;
  for (const part of [...statements, rest]) {
    const from = start + part.length - part.trimStart().length;
    if (!isBlank(part)) spans.push({ from, to: start + part.trimEnd().length });
    start += part.length + ';'.length;
  }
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
