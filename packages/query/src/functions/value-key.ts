/** Single values as keys of maps and sets, and as JSON: equal values have equal keys. */
import type { TagValue } from '@tdnode/common';
import { fitsDouble } from './cells.ts';

/** An integer is a bigint only beyond ±2⁵³. A string is its bytes in latin1. */
export type Key = number | bigint | string;

/** The estimated size of a key in a map. */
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
  return typeof value === 'bigint' && fitsDouble(value) ? Number(value) : value;
}

export function valueOfKey(key: Key): Exclude<TagValue, null> {
  return typeof key === 'string' ? Buffer.from(key, 'latin1') : key;
}

/**
 * The JSON form of a key: a number as it is, a string prefixed with `t`, a bigint prefixed with
 * `i`.
 */
export function encodeKey(key: Key): number | string {
  if (typeof key === 'number') return key;
  return typeof key === 'string' ? `t${key}` : `i${key}`;
}

/** The JSON of `entries`, which consist of numbers and of these keys, encoded. */
export function jsonOfKeys(
  entries: readonly unknown[],
  keys: Pick<ReadonlySet<Key>, 'has'>,
): Buffer {
  if (!keys.has(Infinity) && !keys.has(-Infinity)) return Buffer.from(JSON.stringify(entries));
  // JSON has no infinities, but `JSON.parse` reads ±1e999 as one. So write them as strings and
  // remove all quotes, which is safe because the keys are all doubles.
  const quoted = JSON.stringify(entries, (_, value: unknown) =>
    value === Infinity || value === -Infinity ? `${Math.sign(value)}e999` : value,
  );
  return Buffer.from(quoted.replaceAll('"', ''));
}

/** The inverse of `encodeKey`. */
export function decodeKey(written: number | string): Key {
  if (typeof written === 'number') return written;
  const rest = written.slice(1);
  return written.startsWith('t') ? rest : BigInt(rest);
}
