/**
 * Fused unpackers that extract the bits, sum the deltas, unscale and store a double in one pass. As
 * in `packed-integers.ts`, a distance is a value minus the block's minimum (`origin`); order 0
 * packs the distances and order 1 their deltas.
 *
 * One function per bit width, order and kind of value is generated on first use, as in
 * `unpackers.ts`. They take 0.8 to 0.9 ns per value, half the time of unpacking and converting
 * separately.
 */
import { compileFunction, valueSource, wordsSource } from './unpackers.ts';

/** The type that packed integers are converted to; see `ValueTarget`. */
export type ValueKind = 'integer' | 'float' | 'double';

/**
 * Decodes the values packed in `words[at, wordsEnd)`, a multiple of 32, into `out`, starting at
 * index `to`. For order 1, `distance` is that of the preceding value, and the last distance is
 * returned.
 */
type ValueUnpacker = (
  words: Int32Array,
  at: number,
  out: Float64Array,
  to: number,
  distance: number,
  target: { readonly wordsEnd: number; readonly origin: number; readonly by: number },
) => number;

/** The unpackers of one kind and order, by width. */
export interface ValueUnpackers {
  readonly kind: ValueKind;
  readonly order: 0 | 1;
  readonly byWidth: (ValueUnpacker | undefined)[];
}

function unpackersOf(kind: ValueKind, order: 0 | 1): ValueUnpackers {
  return { kind, order, byWidth: Array.from({ length: 33 }) };
}

/** The unpacker caches, by kind and then by order. */
export const VALUE_UNPACKERS = {
  integer: [unpackersOf('integer', 0), unpackersOf('integer', 1)],
  float: [unpackersOf('float', 0), unpackersOf('float', 1)],
  double: [unpackersOf('double', 0), unpackersOf('double', 1)],
} as const;

/** Returns the unpacker for a bit width from 1 to 32. */
export function valueUnpackerOf(unpackers: ValueUnpackers, width: number): ValueUnpacker {
  return (unpackers.byWidth[width] ??= makeUnpacker(unpackers, width));
}

/** Generates the function. Each iteration reads 32 values from `width` words. */
function makeUnpacker({ kind, order }: ValueUnpackers, width: number): ValueUnpacker {
  const lines = ['at |= 0; to |= 0; distance |= 0; let x = 0; '];
  lines.push('const { wordsEnd, origin, by } = target;');
  lines.push(`for (; at < wordsEnd; at += ${width}, to += 32) {`);
  lines.push(wordsSource(width));
  for (let i = 0; i < 32; i++) {
    lines.push(`x = ${valueSource(i * width, width)};`);
    if (order === 1) lines.push('distance = (distance + ((x >>> 1) ^ -(x & 1))) | 0;');
    lines.push(`out[to + ${i}] = ${doubleSource(kind, order === 1 ? 'distance' : 'x')};`);
  }
  lines.push('}', 'return distance;');
  const names = ['words', 'at', 'out', 'to', 'distance', 'target'];
  return compileFunction(names, lines) as ValueUnpacker;
}

function doubleSource(kind: ValueKind, distance: string): string {
  const integer = `(origin + (${distance} >>> 0))`;
  if (kind === 'float') return `Math.fround(${integer} * by)`;
  return kind === 'double' ? `${integer} / by` : integer;
}
