/**
 * The series key of a line, which ends at the first space:
 *
 *   key := name (',' tag '=' value)*      `\,`, `\=` and `\ ` stand for the character itself
 */
import { seriesKey, type SeriesKey } from '@tdnode/taosc';

/** The byte between tags and between fields. */
export const COMMA = 44;
/** The byte between a name and its value. */
export const EQUALS = 61;
/** The byte between the parts of a line. */
export const BLANK = 32;
/** The byte that escapes the others. */
export const BACKSLASH = 92;

const decoder = new TextDecoder();

/** Reads a key; a string says what is wrong with it. */
export function readSeriesKey(bytes: Uint8Array, from: number, to: number): SeriesKey | string {
  const text = decoder.decode(bytes.subarray(from, to));
  return text.includes('\\') ? readEscapedKey(bytes, from, to) : readPlainKey(text);
}

/** A key without backslashes. */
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

/** Where a name or value ends: at a comma, and of tags at an equals sign. */
function endOfPart(bytes: Uint8Array, from: number, to: number, isTag: boolean): number {
  let at = from;
  while (at < to) {
    const byte = bytes[at]!;
    if (byte === COMMA || (isTag && byte === EQUALS)) return at;
    at += byte === BACKSLASH ? 2 : 1;
  }
  return to;
}

/** A name without the backslashes that belong to the protocol. */
export function unescaped(bytes: Uint8Array, from: number, to: number): string {
  const text = decoder.decode(bytes.subarray(from, to));
  return text.includes('\\') ? text.replaceAll(/\\([,= ])/gu, '$1') : text;
}
