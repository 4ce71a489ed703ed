import { usesRange } from '../../model/time-range.ts';
import type { ServerError } from '../../net/server-error.ts';
import type { Editor, EditorStatement } from './editor.ts';
import type { Outcome } from './use-runner.ts';

/**
 * Returns the offset that an error refers to: its reported position, or else the last word of its
 * detail that occurs in the statement.
 */
function errorOffsetOf({ position, detail }: ServerError, text: string, sent: string): number {
  if (position !== undefined && !usesRange(text))
    return Math.min(position - (sent.length - text.length), text.length - 1);
  const words = detail.match(/[\w$]+/gu) ?? [];
  const lower = text.toLowerCase();
  return words.reduceRight((at, word) => (at < 0 ? lower.indexOf(word.toLowerCase()) : at), -1);
}

/**
 * Underlines the word that the server's error names. `sent` is the text, possibly prefixed with
 * `subscribe`.
 */
export function markError(
  editor: Editor,
  { span, text }: EditorStatement,
  sent: string,
  outcome: Outcome,
): void {
  if (outcome.kind !== 'failed' || outcome.serverError === undefined) return;
  const { detail, message } = outcome.serverError;
  const at = errorOffsetOf(outcome.serverError, text, sent);
  if (at < 0) return;
  const word = /^(?:[\w$]+|.)/u.exec(text.slice(at))?.[0] ?? ' ';
  const from = span.from + at;
  editor.setError({ from, to: from + word.length, message: detail || message });
}
