/** Up to this length, a loop is faster than a test for ASCII. */
const SHORT_TEXT = 32;

/**
 * The length of a string in UTF-8 bytes, without a copy and without `Buffer`, which browsers lack.
 * A lone surrogate counts as the U+FFFD that encoders write for it.
 */
export function utf8Length(text: string): number {
  if (text.length > SHORT_TEXT && !/\P{ASCII}/u.test(text)) return text.length;
  let bytes = text.length;
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i);
    if (code < 0x80) continue;
    bytes += code < 0x800 ? 1 : 2;
    // The second unit of a surrogate pair adds nothing more.
    if (code >= 0xd800 && text.codePointAt(i)! > 0xffff) i++;
  }
  return bytes;
}
