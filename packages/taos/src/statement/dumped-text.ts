/**
 * Statements in the files of TDengine 2.x's taosdump. It doubles backslashes, writes line ends and tabs as `\n`, `\r` and `\t`, and
 * writes as `\xNN` the non-ASCII bytes of a BINARY and the characters U+0080 to U+00FF of an NCHAR. Other scripts have no such escapes,
 * so that `'c:\temp'` is a path.
 */
import { TextEncodingError, decodeText } from '@tdnode/common';
import { isClosed } from '@tdnode/sql';

/** An insert exactly as taosdump writes it: with a numeric time, and a space before the semicolon. */
const DUMPED_INSERT = /^\s*INSERT INTO \w+\.\w+ VALUES \(-?\d+, .*\) \n*$/;
const DUMPED_START = /^\s*(?:INSERT INTO|CREATE TABLE IF NOT EXISTS) \w+\.\w+ (?:VALUES|USING) /;
/** The escapes that taosdump writes, other than `\xNN`. */
const CHARACTER_ESCAPE = /\\[\\'"nrt]/g;
/** It writes no printable ASCII character as `\xNN`. */
const BYTE_ESCAPE = /\\x(?:[0189a-f][\da-f]|7f)/g;
const MULTIBYTE_ESCAPE = /(?:\\x[89a-f][\da-f]){2}/;
const KEEP_TIERS = /^(\s*create database [^,]* keep )(\d+(?:,\d+){1,2})/i;
const STRING = /'[^'\\]*(?:\\[^][^'\\]*)*'?|"[^"\\]*(?:\\[^][^"\\]*)*"?/g;
/** A whole string that spells bytes for VARBINARY, such as `'\x7f8290'`. A dump has a `\x` before each byte. */
const VARBINARY = /'\\x(?:[\da-f]{2})+'/gi;
const CONTROLS: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t' };
/** Keeps a value from being taken for a file's first line, in which a byte order mark or a NUL is special. */
const VALUE_PREFIX = '\n ';

/**
 * Whether a statement of a renamed or piped file comes from taosdump. `\xNN` alone does not show
 * that, since `'D:\tools\x86'` has it too: the statement must have taosdump's form and no other escapes.
 */
export function isDumpedStatement(sql: string): boolean {
  if (!sql.includes('\\x') || !DUMPED_START.test(sql)) return false;
  const rest = sql.replaceAll(CHARACTER_ESCAPE, ' ').replaceAll(VARBINARY, '');
  const hasOnlyBytes = rest.includes('\\') && !rest.replaceAll(BYTE_ESCAPE, '').includes('\\');
  return hasOnlyBytes && (DUMPED_INSERT.test(sql) || MULTIBYTE_ESCAPE.test(rest));
}

/**
 * Replaces the tiers of a dumped `KEEP 30,90,365` by the longest, after which rows expire, and tells
 * `note`. The server refuses them, as TDengine does in this order.
 */
export function withoutKeepTiers(sql: string, note: (text: string) => void): string {
  return sql.replace(KEEP_TIERS, (_, head: string, list: string) => {
    const tiers = new Set(list.split(',').map(Number));
    const longest = Math.max(...tiers);
    if (tiers.size > 1)
      note(`keep ${list} is read as keep ${longest}, since there are no storage tiers`);
    return `${head}${longest}`;
  });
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
  const bytes = Buffer.from(VALUE_PREFIX + latin1, 'latin1');
  try {
    return decodeText(bytes, encoding).slice(VALUE_PREFIX.length);
  } catch (error) {
    if (error instanceof TextEncodingError) return undefined;
    throw error;
  }
}
