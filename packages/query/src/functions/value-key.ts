/** Single values as keys of maps and sets, and as JSON: equal values have equal keys. */
import type { TagValue } from '@tdnode/common';

/** Whole numbers are bigints only where doubles do not hold them; texts are their bytes, one character each. */
export type Key = number | bigint | string;

/** Bytes that a key holds in a map, roughly. */
export function keyBytes(key: Key): number {
  return 40 + (typeof key === 'string' ? key.length : 0);
}

/** Up to this length a Buffer costs more than the conversion. */
const SHORT_BYTES = 64;

export function keyOf(value: Exclude<TagValue, null>): Key {
  if (value instanceof Uint8Array)
    return value.length <= SHORT_BYTES
      ? String.fromCharCode.apply(undefined, value as unknown as number[])
      : Buffer.from(value).toString('latin1');
  const number = Number(value);
  return typeof value !== 'bigint' || Number.isSafeInteger(number) ? number : value;
}

export function valueOfKey(key: Key): Exclude<TagValue, null> {
  return typeof key === 'string' ? Buffer.from(key, 'latin1') : key;
}

/** Numbers as they are, texts behind a `t`, wide integers behind an `i`. */
export function writtenKey(key: Key): number | string {
  if (typeof key === 'number') return key;
  return typeof key === 'string' ? `t${key}` : `i${key}`;
}

/** The reverse of `writtenKey`. */
export function readKey(written: number | string): Key {
  if (typeof written === 'number') return written;
  const rest = written.slice(1);
  return written.startsWith('t') ? rest : BigInt(rest);
}
