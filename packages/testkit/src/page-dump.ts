/**
 * Reads hex dumps from the documentation, so that tests can check a page against the code.
 *
 * A dump is a block fenced as `hexdump`. Each line has groups of hex digits, optionally preceded by
 * an offset and two spaces, and optionally followed by a comment after three spaces or `|`.
 */
import { readFileSync } from 'node:fs';

const docs = new URL('../../../docs/', import.meta.url);

/**
 * Returns the bytes of a page's dump, such as `pageDump('format/wal.md')`. `index` counts the
 * page's dumps from 0.
 */
export function pageDump(page: string, index = 0): Uint8Array<ArrayBuffer> {
  const text = readFileSync(new URL(page, docs), 'utf8');
  const dump = [...text.matchAll(/^```hexdump\n([^`]*)^```/gmu)][index]?.[1];
  if (dump === undefined) throw new Error(`${page} has no hex dump ${index}`);
  return parseDump(dump);
}

/** Parses the lines of one dump. Throws if there is other text among the digits. */
export function parseDump(dump: string): Uint8Array<ArrayBuffer> {
  const digits = dump
    .split('\n')
    .map((line) => line.replace(/^[0-9a-f]{4,8} {2}(?=[0-9a-f]{2} )/u, ''))
    .map((line) => line.replace(/( {3,}|\s*\|).*$/u, '').replaceAll(' ', ''))
    .join('');
  if (!/^([0-9a-f]{2})*$/u.test(digits)) throw new Error(`not hex: ${digits}`);
  return Uint8Array.from(Buffer.from(digits, 'hex'));
}
