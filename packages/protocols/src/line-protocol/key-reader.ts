/**
 * Parses the series key of a line, which ends at the first space:
 *
 *   key := name (',' tag '=' value)*
 *
 * `\,`, `\=` and `\ ` are escapes for the character itself.
 */
import { seriesKey, type SeriesKey } from '@tdnode/coordinator';

/** Separates tags, and fields. */
export const COMMA = 44;
/** Separates a name from its value. */
export const EQUALS = 61;
/** The space that separates the key, the fields and the timestamp. */
export const BLANK = 32;
/** Escapes a separator. */
export const BACKSLASH = 92;

const decoder = new TextDecoder();

/** Parses a key, or returns the reason why it is invalid. */
export function readSeriesKey(bytes: Uint8Array, from: number, to: number): SeriesKey | string {
  const text = decoder.decode(bytes.subarray(from, to));
  return text.includes('\\') ? readEscapedKey(bytes, from, to) : readPlainKey(text);
}

/** The fast path for a key without backslashes. */
function readPlainKey(text: string): SeriesKey | string {
  let comma = text.indexOf(',');
  const measurement = comma < 0 ? text : text.slice(0, comma);
  if (measurement === '') return 'missing measurement';
  const tags: [string, string][] = [];
  while (comma >= 0) {
    const start = comma + 1;
    const equals = text.indexOf('=', start);
    comma = text.indexOf(',', start);
    const end = comma < 0 ? text.length : comma;
    if (end === start || equals === start) return 'missing tag key';
    if (equals < 0 || equals + 1 >= end) return 'missing tag value';
    const another = text.indexOf('=', equals + 1);
    if (another === equals + 1) return 'missing tag value';
    if (another > 0 && another < end) return 'invalid tag format';
    tags.push([text.slice(start, equals), text.slice(equals + 1, end)]);
  }
  const key = seriesKey(measurement, tags);
  const isAsWritten = typeof key !== 'string' && key.tags === tags && !/[= ]/u.test(measurement);
  return isAsWritten ? { measurement, tags, text } : key;
}

function readEscapedKey(bytes: Uint8Array, from: number, to: number): SeriesKey | string {
  let at = endOfPart(bytes, from, to, false);
  const measurement = unescaped(bytes, from, at);
  if (measurement === '') return 'missing measurement';
  const tags: [string, string][] = [];
  while (at < to) {
    const nameAt = at + 1;
    const equals = endOfPart(bytes, nameAt, to, true);
    if (equals === nameAt) return 'missing tag key';
    if (bytes[equals] !== EQUALS || equals >= to) return 'missing tag value';
    const end = endOfPart(bytes, equals + 1, to, true);
    if (end === equals + 1) return 'missing tag value';
    if (end < to && bytes[end] === EQUALS) return 'invalid tag format';
    tags.push([unescaped(bytes, nameAt, equals), unescaped(bytes, equals + 1, end)]);
    at = end;
  }
  return seriesKey(measurement, tags);
}

/** Returns the end of a name or value: the next unescaped comma or, in a tag, equals sign. */
function endOfPart(bytes: Uint8Array, from: number, to: number, isTag: boolean): number {
  let at = from;
  while (at < to) {
    const byte = bytes[at]!;
    if (byte === COMMA || (isTag && byte === EQUALS)) return at;
    at += byte === BACKSLASH ? 2 : 1;
  }
  return to;
}

/** Decodes a name and removes the protocol's escapes. */
export function unescaped(bytes: Uint8Array, from: number, to: number): string {
  const text = decoder.decode(bytes.subarray(from, to));
  return text.includes('\\') ? text.replaceAll(/\\([,= ])/gu, '$1') : text;
}
