/**
 * Rewrites the quoting that TDengine's tools use into RFC 4180, which is all that the CSV library parses: single quotes with SQL's
 * backslash escapes, whitespace before an opening quote, and optionally backslash escapes between double quotes. Line breaks are kept,
 * so line numbers stay valid.
 */
import { doubleQuoted } from '../write/field.ts';

/** The syntax of a file. */
export interface Dialect {
  readonly separator: string;
  /** A run of separators counts as one, and as none at either end of a line. */
  readonly isAligned?: boolean;
  /** CRLF counts as LF. */
  readonly newline: '\n' | '\r';
  readonly hasSingleQuotes: boolean;
  /** Between double quotes; between single quotes backslashes always escape. */
  readonly hasBackslashEscapes: boolean;
  readonly hasEscapedFormulas: boolean;
}

/** The dialect of the REST API's CSV. */
export const RFC_4180: Dialect = {
  separator: ',',
  newline: '\n',
  hasSingleQuotes: false,
  hasBackslashEscapes: false,
  hasEscapedFormulas: false,
};

/** Replaces the rest of a line whose quoting is broken. A lone surrogate, which no decoded text contains. */
export const BROKEN_QUOTES = '\udc00';

/**
 * A quote that is still open after this many characters counts as unclosed, since a value has at
 * most 64 KiB.
 */
const MAX_QUOTED = 1 << 17;
const RFC_QUOTED = /"[^"]*(?:""[^"]*)*"(?!")/y;
const ESCAPED_QUOTED: Readonly<Record<string, RegExp>> = {
  '"': /"[^"\\]*(?:(?:""|\\[^])[^"\\]*)*"(?!")/y,
  "'": /'[^'\\]*(?:(?:''|\\[^])[^'\\]*)*'(?!')/y,
};
const ESCAPES: Readonly<Record<string, RegExp>> = {
  '"': /\\(['"\\])|"(")/g,
  "'": /\\(['"\\])|'(')/g,
};

/** A streaming filter; the input may be split anywhere. */
export class QuoteNormalizer {
  /** Values that were in single quotes. */
  singleQuoted = 0;
  readonly #dialect: Dialect;
  #quotes: RegExp;
  /** Input that is not converted yet; it begins at the start of a field. */
  #pending = '';

  constructor(dialect: Dialect) {
    this.#dialect = dialect;
    this.#quotes = dialect.hasSingleQuotes ? /["']/g : /"/g;
  }

  /** Characters that wait for the end of their line or value. */
  get pendingLength(): number {
    return this.#pending.length;
  }

  /** Returns the text that can be converted so far. The last piece must end with a line break. */
  push(piece: string, isLast: boolean): string {
    const { newline } = this.#dialect;
    const all = this.#pending + piece;
    const text = all.slice(0, all.lastIndexOf(newline) + 1);
    let output = '';
    let copied = 0;
    let end = text.length;
    for (let at = this.#nextQuote(text, 0); at >= 0;) {
      const start = this.#fieldStart(text, at);
      if (start < 0) {
        at = this.#nextQuote(text, at + 1);
        continue;
      }
      const quote = text[at]!;
      const isRfc = quote === '"' && !this.#dialect.hasBackslashEscapes;
      const pattern = isRfc ? RFC_QUOTED : ESCAPED_QUOTED[quote]!;
      pattern.lastIndex = at;
      const close = pattern.test(text) ? pattern.lastIndex : -1;
      if (close < 0 && !isLast && text.length - at < MAX_QUOTED) {
        end = start;
        break;
      }
      let next = close;
      if (close >= 0 && close - at <= MAX_QUOTED && this.#isFieldEnd(text, close)) {
        if (quote === "'") this.singleQuoted++;
        if (!isRfc || start < at) {
          const field = isRfc
            ? text.slice(at, close)
            : requoted(text.slice(at + 1, close - 1), quote);
          output += text.slice(copied, start) + field;
          copied = close;
        }
      } else if (quote === "'" && this.singleQuoted === 0) {
        // As in '90s: this file does not quote with apostrophes.
        this.#quotes = /"/g;
        next = at + 1;
      } else {
        next = text.indexOf(newline, at);
        output += text.slice(copied, start) + BROKEN_QUOTES;
        copied = next;
      }
      at = this.#nextQuote(text, next);
    }
    this.#pending = all.slice(end);
    return output + text.slice(copied, end);
  }

  #nextQuote(text: string, from: number): number {
    this.#quotes.lastIndex = from;
    return this.#quotes.test(text) ? this.#quotes.lastIndex - 1 : -1;
  }

  /** Where the field begins that the quote at `at` opens; -1 if the quote is inside an unquoted field. */
  #fieldStart(text: string, at: number): number {
    let start = at;
    while (start > 0 && this.#isPadding(text[start - 1]!)) start--;
    return start === 0 || this.#isDelimiter(text[start - 1]!) ? start : -1;
  }

  #isFieldEnd(text: string, from: number): boolean {
    let at = from;
    while (this.#isPadding(text[at]!)) at++;
    return this.#isDelimiter(text[at]!);
  }

  #isDelimiter(character: string): boolean {
    return character === this.#dialect.separator || character === this.#dialect.newline;
  }

  #isPadding(character: string): boolean {
    return !this.#isDelimiter(character) && character.trim() === '';
  }
}

function requoted(content: string, quote: string): string {
  if (!/['"\\]/.test(content)) return `"${content}"`;
  return doubleQuoted(content.replaceAll(ESCAPES[quote]!, '$1$2'));
}
