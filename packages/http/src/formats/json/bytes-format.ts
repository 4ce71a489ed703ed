/** VARBINARY and JSON values in responses. Each function writes bytes `[from, to)` and returns the position after them. */
const QUOTE = 34;
const LOWER = Buffer.from('0123456789abcdef');
const UPPER = Buffer.from('0123456789ABCDEF');

/** Writes one value into `out` at `p`. */
export type PutBytes = (
  out: Uint8Array,
  p: number,
  bytes: Uint8Array,
  from: number,
  to: number,
) => number;

/** `"7f8290"`, as TDengine 3's connectors read VARBINARY from JSON. */
export const putHexString: PutBytes = (out, p, bytes, from, to) => {
  out[p] = QUOTE;
  const end = putDigits(out, p + 1, bytes.subarray(from, to), LOWER);
  out[end] = QUOTE;
  return end + 1;
};

/** `\x7F8290`, as an import reads VARBINARY from CSV. */
export const putHexField: PutBytes = (out, p, bytes, from, to) => {
  out[p] = 92;
  out[p + 1] = 120;
  return putDigits(out, p + 2, bytes.subarray(from, to), UPPER);
};

/** A JSON value is valid JSON already. */
export const putVerbatim: PutBytes = (out, p, bytes, from, to) => {
  for (let i = from; i < to; i++) out[p++] = bytes[i]!;
  return p;
};

function putDigits(out: Uint8Array, p: number, bytes: Uint8Array, digits: Uint8Array): number {
  for (let i = 0; i < bytes.length; i++) {
    out[p++] = digits[bytes[i]! >> 4]!;
    out[p++] = digits[bytes[i]! & 15]!;
  }
  return p;
}
