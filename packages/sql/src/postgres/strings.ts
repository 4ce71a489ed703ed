/** The values of PostgreSQL's string constants: `'…'`, `E'…'` and `$tag$…$tag$`. */
import { syntaxError } from '@tdnode/common';

const ESCAPE =
  /''|((?:\\(?:[0-7]{1,3}|x[\da-fA-F]{1,2}))+)|\\(u[\da-fA-F]{4}|U[\da-fA-F]{8})|\\([^])/gu;
const CONTROLS: Readonly<Record<string, string>> = { b: '\b', f: '\f', n: '\n', r: '\r', t: '\t' };
const decoder = new TextDecoder('utf-8', { ignoreBOM: true });

/** Throws a syntax error at `start` if the token's escapes do not give valid text. */
export function postgresString(token: string, start: number): string {
  if (token[0] === "'") return token.slice(1, -1).replaceAll("''", "'");
  if (token[0] === '$') {
    const tag = token.indexOf('$', 1) + 1;
    return token.slice(tag, -tag);
  }
  const refuse = (what: string): never => {
    throw syntaxError(`the string at character ${start + 1} has ${what}`, start);
  };
  const value = token
    .slice(2, -1)
    .replaceAll(ESCAPE, (all, bytes?: string, unicode?: string, other?: string) => {
      if (bytes !== undefined) return textOfBytes(bytes) ?? refuse(`invalid UTF-8: ${all}`);
      if (all === "''") return "'";
      if (other !== undefined && other !== 'u' && other !== 'U') return CONTROLS[other] ?? other;
      const code = Number.parseInt(unicode?.slice(1) ?? '', 16);
      return code <= 0x10ffff ? String.fromCodePoint(code) : refuse(`the invalid escape ${all}`);
    });
  return value.includes('\0') || /\p{Cs}/u.test(value)
    ? refuse('a NUL or a lone surrogate')
    : value;
}

function textOfBytes(escapes: string): string | undefined {
  const bytes = Uint8Array.from(escapes.slice(1).split('\\'), (one) =>
    one[0] === 'x' ? Number.parseInt(one.slice(1), 16) : Number.parseInt(one, 8),
  );
  const text = decoder.decode(bytes);
  return new TextEncoder().encode(text).join() === bytes.join() ? text : undefined;
}
