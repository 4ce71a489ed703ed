/** Limits on the text of errors and log lines, which may quote a client's input. */

/** UTF-16 units of an error's message, and of its detail. In UTF-8 they fit the 4096 bytes that RPC allows. */
export const ERROR_LENGTH_MAX = 1365;
/** UTF-16 units of a log message. It has room for a statement, an error and its stack. */
export const LOG_LENGTH_MAX = 8192;

/**
 * Shortens a text to at most `max` UTF-16 units, without splitting a surrogate pair. `…` replaces
 * the middle, because a message often gives its reason after a quoted value.
 */
export function cutText(text: string, max = ERROR_LENGTH_MAX, tailLength = max >> 2): string {
  if (text.length <= max) return text;
  const head = text.slice(0, max - tailLength - 1).replace(/[\ud800-\udbff]$/u, '');
  const tail = text.slice(text.length - tailLength).replace(/^[\udc00-\udfff]/u, '');
  // Unlike `+`, this copies the slices, which would keep the whole text in memory.
  return [head, tail].join('…');
}
