/** CSV fields (RFC 4180), quoted only where necessary. */
import { csvField, needsQuotes } from '@tdnode/importer';

const QUOTE = 34;

/** Writes bytes `[from, to)`; needs 2 + 2 × (to - from) bytes of space. */
export function putCsvText(
  out: Uint8Array,
  p: number,
  bytes: Uint8Array,
  from: number,
  to: number,
): number {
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
