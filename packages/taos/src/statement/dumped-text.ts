/**
 * Strings in the files of TDengine 2.x's taosdump. It doubles backslashes, writes line ends and tabs as `\n`, `\r` and `\t`, and
 * writes as `\xNN` the non-ASCII bytes of a BINARY and the characters U+0080 to U+00FF of an NCHAR. Other scripts have no such escapes,
 * so that `'c:\temp'` is a path.
 */
import { TextEncodingError, decodeText, hasInvalidBytes } from '@tdnode/common';
import { isClosed } from './mask.ts';

/** `\xNN`, but not after a doubled backslash. */
const BYTE = /(?<!\\)(?:\\\\)*\\x[\da-f]{2}/i;
const STRING = /'[^'\\]*(?:\\[^][^'\\]*)*'?|"[^"\\]*(?:\\[^][^"\\]*)*"?/g;
/** A whole string that spells bytes for VARBINARY, such as `'\x7f8290'`. A dump has a `\x` before each byte. */
const VARBINARY = /^.\\x(?:[\da-f]{2})+.$/i;
const CONTROLS: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' };

/** Whether a statement has an escape that only taosdump writes. */
export function hasByteEscape(sql: string): boolean {
  if (!BYTE.test(sql)) return false;
  return (sql.match(STRING) ?? []).some(
    (string) => isClosed(string) && BYTE.test(string) && !VARBINARY.test(string),
  );
}

/** Rewrites the strings of a dumped statement in ordinary SQL. `encoding` is that of its BINARY values if they are not UTF-8. */
export function fromDump(sql: string, encoding?: string): string {
  if (!sql.includes('\\')) return sql;
  return sql.replaceAll(STRING, (string) => {
    const content = string.slice(1, -1);
    if (!content.includes('\\') || !isClosed(string)) return string;
    const unescaped = content.replaceAll(
      /\\(?:x([\da-f]{2})|([^]))/gi,
      (part, hex?: string, letter?: string) => {
        if (hex !== undefined) return String.fromCharCode(Number.parseInt(hex, 16));
        return CONTROLS[letter!] ?? (/['"\\]/.test(letter!) ? letter! : part);
      },
    );
    // Only NCHAR values contain unescaped non-ASCII characters.
    const mayBeBytes = !/\P{ASCII}/u.test(content) && /\P{ASCII}/u.test(unescaped);
    const text = mayBeBytes
      ? (textOfBytes(unescaped, encoding) ??
        unescaped.replaceAll(/\P{ASCII}+/gu, (run) => textOfBytes(run, 'utf-8') ?? run))
      : unescaped;
    return `'${text.replaceAll(/['\\]/g, '\\$&')}'`;
  });
}

/** `\xc3\xa9` is `é`. Undefined if the bytes are not text, as `\xe9`, which is that letter in an NCHAR. */
function textOfBytes(latin1: string, encoding: string | undefined): string | undefined {
  // The leading space keeps the value from being taken for a byte order mark.
  const bytes = Buffer.from(` ${latin1}`, 'latin1');
  try {
    const text = decodeText(bytes, { encoding: encoding ?? 'utf-8', marksInvalid: true });
    return hasInvalidBytes(text) ? undefined : text.slice(1);
  } catch (error) {
    if (error instanceof TextEncodingError) return undefined;
    throw error;
  }
}
