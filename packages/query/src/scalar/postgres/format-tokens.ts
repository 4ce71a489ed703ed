/** A pattern of a format, or text that is copied. */
export type FormatToken = { readonly pattern: RegExpExecArray } | { readonly text: string };

/** Splits a format of `to_char`. `patterns` is sticky, and matches nothing empty. */
export function formatTokens(format: string, patterns: RegExp): FormatToken[] {
  const tokens: FormatToken[] = [];
  let text = '';
  let isQuoted = false;
  for (let at = 0; at < format.length; at++) {
    patterns.lastIndex = at;
    const pattern = isQuoted ? null : patterns.exec(format);
    const isEscape = format[at] === '\\' && (isQuoted || format[at + 1] === '"');
    if (pattern !== null) {
      if (text !== '') tokens.push({ text });
      tokens.push({ pattern });
      text = '';
      at += pattern[0].length - 1;
    } else if (isEscape) text += format[++at] ?? '\\';
    else if (format[at] === '"') isQuoted = !isQuoted;
    else text += format[at];
  }
  return text === '' ? tokens : [...tokens, { text }];
}

/** The English suffix of an ordinal number, in the case of the pattern `TH` or `th`. */
export function ordinalSuffix(n: number, pattern: string): string {
  const isTeen = Math.floor(n / 10) % 10 === 1;
  const suffix = (isTeen ? undefined : ['th', 'st', 'nd', 'rd'][n % 10]) ?? 'th';
  return pattern === 'TH' ? suffix.toUpperCase() : suffix;
}
