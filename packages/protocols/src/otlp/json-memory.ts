/**
 * The memory that a parsed object or array takes. `VALUE_BYTES` is for any other value or member.
 */
const OBJECT_BYTES = 56;
const VALUE_BYTES = 8;
/** The text is decoded to a string, and its strings are copied from there. */
const BYTES_PER_BYTE = 2;

const OPEN_BRACE = 123;
const OPEN_BRACKET = 91;
const COMMA = 44;

/** Estimates the memory of parsed JSON, which is from 3 to 20 times its text. */
export function parsedJsonBytes(json: Uint8Array): number {
  let bytes = json.length * BYTES_PER_BYTE;
  for (let at = 0; at < json.length; at++) {
    const byte = json[at];
    if (byte === OPEN_BRACE || byte === OPEN_BRACKET) bytes += OBJECT_BYTES;
    else if (byte === COMMA) bytes += VALUE_BYTES;
  }
  return bytes;
}
