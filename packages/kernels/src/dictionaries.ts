/**
 * Builds strings from the parts that a dictionary stores. The caller has worked out where each
 * string goes, and has checked that all parts exist. Text that fits the kernels' memory is copied
 * there and back, and other text takes a plain loop.
 */
import { CHUNK_VALUES } from './chunk.ts';
import { ownInstance, type Instance } from './instance.ts';

/** For fewer strings, a plain loop is as fast as the copies to and from a kernel. */
const MIN_KERNEL_STRINGS = 16;
/** Up to this length, a loop over the bytes is faster than a call that copies them. */
const SHORT_BYTES = 48;

/** Where `count` strings go: string i is `[offsets[i], offsets[i + 1])` of `bytes`, and `offsets[0]` is 0. */
export interface StringsTarget {
  readonly count: number;
  readonly offsets: Uint32Array;
  readonly bytes: Uint8Array;
}

/**
 * Writes each string as the first `prefixes[i]` bytes of the one before it, followed by the next
 * bytes of `suffixes`.
 */
export function joinPrefixes(prefixes: Int32Array, suffixes: Uint8Array, to: StringsTarget): void {
  const { count, offsets, bytes } = to;
  const size = offsets[count]!;
  const own = count <= CHUNK_VALUES ? instanceFor(count, size) : undefined;
  if (own === undefined) return plainJoinPrefixes(prefixes, suffixes, to);
  own.to.set(offsets.subarray(1, count + 1));
  own.from.set(prefixes.subarray(0, count));
  own.dictionaryIn.set(suffixes);
  const ends = own.to.byteOffset;
  own.kernels.joinPrefixes(
    ends,
    ends + 4 * count,
    own.from.byteOffset,
    own.dictionaryIn.byteOffset,
    own.dictionaryOut.byteOffset,
  );
  bytes.set(own.dictionaryOut.subarray(0, size));
}

/** Writes each string as the bytes of `text` from `starts[i]` on. */
export function copyStrings(starts: Int32Array, text: Uint8Array, to: StringsTarget): void {
  const { count, offsets, bytes } = to;
  const own = instanceFor(count, text.length);
  if (own === undefined) return plainCopyStrings(starts, text, to);
  const { dictionaryIn, dictionaryOut } = own;
  const ends = own.to.byteOffset;
  const out = dictionaryOut.byteOffset;
  dictionaryIn.set(text);
  for (let first = 0; first < count;) {
    const base = offsets[first]!;
    let strings = Math.min(CHUNK_VALUES, count - first);
    // One string always fits, since all of `text` does.
    while (offsets[first + strings]! - base > dictionaryOut.length) strings = (strings + 1) >> 1;
    const after = first + strings;
    own.to.set(offsets.subarray(first + 1, after + 1));
    own.from.set(starts.subarray(first, after));
    own.kernels.copyStrings(
      ends,
      ends + 4 * strings,
      own.from.byteOffset,
      dictionaryIn.byteOffset,
      out - base,
      out,
    );
    bytes.set(dictionaryOut.subarray(0, offsets[after]! - base), base);
    first = after;
  }
}

/** `joinPrefixes` without a kernel. */
export function plainJoinPrefixes(
  prefixes: Int32Array,
  suffixes: Uint8Array,
  { count, offsets, bytes }: StringsTarget,
): void {
  for (let i = 0, before = 0, suffixAt = 0; i < count; i++) {
    const at = offsets[i]!;
    const prefix = prefixes[i]!;
    const suffix = offsets[i + 1]! - at - prefix;
    copyBytes(bytes, before, prefix, bytes, at);
    copyBytes(suffixes, suffixAt, suffix, bytes, at + prefix);
    suffixAt += suffix;
    before = at;
  }
}

/** `copyStrings` without a kernel. */
export function plainCopyStrings(
  starts: Int32Array,
  text: Uint8Array,
  { count, offsets, bytes }: StringsTarget,
): void {
  for (let i = 0; i < count; i++)
    copyBytes(text, starts[i]!, offsets[i + 1]! - offsets[i]!, bytes, offsets[i]!);
}

function instanceFor(count: number, size: number): Instance | undefined {
  const own = count < MIN_KERNEL_STRINGS ? undefined : ownInstance();
  return own !== undefined && size <= own.dictionaryIn.length ? own : undefined;
}

function copyBytes(
  source: Uint8Array,
  from: number,
  length: number,
  target: Uint8Array,
  at: number,
): void {
  if (length > SHORT_BYTES) target.set(source.subarray(from, from + length), at);
  else for (let k = 0; k < length; k++) target[at + k] = source[from + k]!;
}
