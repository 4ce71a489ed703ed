/** Up to this many bytes, a loop is faster than a native copy, which needs a view. */
const SHORT_BYTES = 48;

/** Copies `length` bytes of `source` from index `from` to index `at` of another array. */
export function copyBytes(
  source: Uint8Array,
  from: number,
  length: number,
  target: Uint8Array,
  at: number,
): void {
  if (length > SHORT_BYTES) target.set(source.subarray(from, from + length), at);
  else for (let i = 0; i < length; i++) target[at + i] = source[from + i]!;
}
