/**
 * The value of a JSON tag: an object of strings, numbers, booleans and nulls. It is stored as
 * canonical UTF-8 text, without white space, with sorted keys and one spelling per value, so that
 * equal values have equal bytes.
 */

/**
 * The maximum bytes of a JSON tag's canonical text. It is also the declared length of every JSON
 * tag.
 */
export const JSON_BYTES_MAX = 4095;
/** The maximum bytes of a key. */
const JSON_KEY_BYTES_MAX = 256;
/** Longer input is not parsed. Escapes and white space can make input several times as long as its canonical text. */
const INPUT_BYTES_MAX = 16 * JSON_BYTES_MAX;

/** The canonical text, null for an empty object, or why the input is refused. */
export type JsonTag =
  | { readonly value: Uint8Array | null; readonly reason?: undefined }
  | { readonly reason: string };

/** In valid JSON: a key, and its value or the bracket that opens it. */
const MEMBER = /\s*[{,]\s*("(?:[^"\\]|\\.)*")\s*:\s*("(?:[^"\\]|\\.)*"|[[{]|[^\s,}]+)/gsy;

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { fatal: true });

/**
 * Validates a tag's text. As in TDengine, blank text, `null` and `{}` are NULL, and the first of
 * two equal keys counts.
 */
export function jsonTagOf(input: Uint8Array): JsonTag {
  if (input.length > INPUT_BYTES_MAX) return tooLong(input.length);
  let text: string;
  let parsed: unknown;
  try {
    text = decoder.decode(input);
    parsed = text.trim() === '' ? null : JSON.parse(text);
  } catch (error) {
    return { reason: `invalid JSON (${(error as Error).message})` };
  }
  if (parsed === null) return { value: null };
  if (typeof parsed !== 'object' || Array.isArray(parsed))
    return { reason: 'a JSON tag must be an object, such as {"key": "value"}' };
  // `JSON.parse` has rounded long integers and kept the last of duplicate keys, so the members are
  // read from the text.
  const members = new Map<string, string>();
  for (const [, quotedKey, token] of text.matchAll(MEMBER)) {
    const key = JSON.parse(quotedKey!) as string;
    const reason = memberProblem(key, token!);
    if (reason !== undefined) return { reason };
    if (!members.has(key)) members.set(key, canonicalValue(token!));
  }
  if (members.size === 0) return { value: null };
  const keys = [...members.keys()].sort();
  const list = keys.map((key) => `${JSON.stringify(key)}:${members.get(key)}`);
  const value = encoder.encode(`{${list.join(',')}}`);
  return value.length > JSON_BYTES_MAX ? tooLong(value.length) : { value };
}

function tooLong(bytes: number): JsonTag {
  return { reason: `the JSON text has ${bytes} bytes, and ${JSON_BYTES_MAX} are allowed` };
}

function memberProblem(key: string, token: string): string | undefined {
  if (encoder.encode(key).length > JSON_KEY_BYTES_MAX)
    return `the JSON key ${JSON.stringify(key)} is longer than ${JSON_KEY_BYTES_MAX} bytes`;
  if (token === '[' || token === '{')
    return `the JSON key ${JSON.stringify(key)} holds an ${token === '[' ? 'array' : 'object'}, but only strings, numbers, booleans and null are allowed`;
  if (Math.abs(Number(token)) === Infinity)
    return `the JSON key ${JSON.stringify(key)} holds a number outside the range of DOUBLE`;
  return undefined;
}

/** Integers of up to 20 digits stay exact; other numbers are doubles. */
function canonicalValue(token: string): string {
  return /^-?[1-9]\d{0,19}$/.test(token) ? token : JSON.stringify(JSON.parse(token));
}
