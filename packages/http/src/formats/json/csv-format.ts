/** CSV fields (RFC 4180), quoted only where necessary. */
import { isUtf8 } from 'node:buffer';
import { csvField, needsQuotes } from '@tdnode/importer';

const QUOTE = 34;
const decoder = new TextDecoder('utf-8');

/**
 * Writes bytes `[from, to)`; needs 2 + 3 × (to - from) bytes of space. Invalid UTF-8 becomes
 * U+FFFD.
 */
export function putCsvText(
  out: Uint8Array,
  p: number,
  bytes: Uint8Array,
  from: number,
  to: number,
): number {
  let isAscii = true;
  for (let i = from; i < to && isAscii; i++) isAscii = bytes[i]! < 128;
  if (!isAscii && !isUtf8(bytes.subarray(from, to))) {
    const repaired = Buffer.from(decoder.decode(bytes.subarray(from, to)));
    return putCsvText(out, p, repaired, 0, repaired.length);
  }
  const isPlain = !needsQuotes(bytes, from, to);
  if (!isPlain) out[p++] = QUOTE;
  for (let i = from; i < to; i++) {
    const byte = bytes[i]!;
    if (byte === QUOTE) out[p++] = QUOTE;
    out[p++] = byte;
  }
  if (!isPlain) out[p++] = QUOTE;
  return p;
}

/** Returns the header line. */
export function csvHeader(names: readonly string[]): string {
  return `${names.map((name) => csvField(name)).join(',')}\r\n`;
}
