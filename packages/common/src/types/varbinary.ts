/** VARBINARY values as text: `\x` and two hexadecimal digits per byte. */
import { SqlType } from './sql-type.ts';

const BACKSLASH = 92;
const QUOTE = 34;
const LETTER_X = 120;
const PAIRS = Array.from({ length: 256 }, (_, byte) =>
  byte.toString(16).padStart(2, '0').toUpperCase(),
);
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** The error message for a literal that `varbinaryOf` rejects. */
export const INVALID_HEX = 'invalid varbinary data (\\x must be followed by pairs of hex digits)';

/**
 * Returns the bytes that a string literal stands for: its decoded hexadecimal digits if it starts
 * with `\x`, otherwise the literal's own bytes. Returns undefined if the digits are invalid.
 */
export function varbinaryOf(literal: Uint8Array): Uint8Array | undefined {
  if (literal[0] !== BACKSLASH || literal[1] !== LETTER_X) return literal;
  if (literal.length % 2 !== 0) return undefined;
  const bytes = new Uint8Array(literal.length / 2 - 1);
  for (let i = 0; i < bytes.length; i++) {
    const high = digitOf(literal[2 * i + 2]!);
    const low = digitOf(literal[2 * i + 3]!);
    if (high < 0 || low < 0) return undefined;
    bytes[i] = high * 16 + low;
  }
  return bytes;
}

function digitOf(code: number): number {
  if (code >= 48 && code <= 57) return code - 48;
  const lower = code | 32;
  return lower >= 97 && lower <= 102 ? lower - 87 : -1;
}

/** Formats bytes as, for example, `\x7F8290`, which `varbinaryOf` reads back. */
export function varbinaryText(bytes: Uint8Array): string {
  let text = '\\x';
  for (const byte of bytes) text += PAIRS[byte]!;
  return text;
}

/**
 * A value of any string type as text; a JSON string loses its quotes. Outside VARBINARY, bytes that
 * are not UTF-8 become U+FFFD.
 */
export function stringText(bytes: Uint8Array, type: SqlType): string {
  if (type === SqlType.VARBINARY) return varbinaryText(bytes);
  const text = decoder.decode(bytes);
  return type === SqlType.JSON && bytes[0] === QUOTE ? (JSON.parse(text) as string) : text;
}
